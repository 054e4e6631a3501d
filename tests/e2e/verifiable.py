"""Helpers of the tests of the verifiable log: nodes that run from a file each, and what they serve below /log/."""
import contextlib
import http.client
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from cluster import QUORATE, Gateway, free_port, stop, wait_for


def quorate(*words: object, fails: bool = False) -> str:
    done = subprocess.run([QUORATE, *map(str, words)], text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=120, check=False)
    if (done.returncode != 0) != fails:
        raise ValueError(f'{words}: status {done.returncode}: {done.stdout}')  # for wait_for to try again
    return done.stdout


def page(address: str, path: str) -> tuple[int, bytes]:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
        connection.request('GET', '/log/' + path)
        response = connection.getresponse()
        return response.status, response.read()


def served(address: str, path: str) -> bytes:
    def ask() -> bytes:
        status, body = page(address, path)
        if status != 200:
            raise ValueError(f'{status} {body!r}')
        return body
    return bytes(wait_for(f'/log/{path} at {address}', ask, 60))


def size_of(checkpoint: bytes) -> int:
    return int(checkpoint.split(b'\n')[1])


class Node:
    def __init__(self, folder: Path, number: int) -> None:
        self.id, self.peer, self.client = number, f'127.0.0.1:{free_port()}', f'127.0.0.1:{free_port()}'
        self.folder, self.data = folder, folder / f'n{number}'
        self.config, self.log_file = folder / f'n{number}.toml', folder / f'n{number}.log'
        self.process: subprocess.Popen[bytes] | None = None

    def configure(self, members: list['Node'], keyspace: str = 'verifiable = true', join: bool = False) -> None:
        peers = ', '.join(f'"{each.id}={each.peer}"' for each in members)
        who = f'join = true\nlisten = "{self.peer}"' if join else f'id = {self.id}'
        self.config.write_text(f'[node]\n{who}\ndata = "{self.data}"\npeers = [{peers}]\n'
                               f'[[keyspace]]\nname = "default"\nlisten = "{self.client}"\n{keyspace}\n', encoding='utf-8')

    def start(self, *flags: str, program: str = QUORATE) -> None:
        stop(self.process)
        with self.log_file.open('ab') as log:
            self.process = subprocess.Popen([program, 'serve', '--config', self.config, *flags], stdout=log, stderr=log)

    def log(self) -> str:
        return self.log_file.read_text(encoding='utf-8') if self.log_file.exists() else ''

    def ask(self, *words: object, fails: bool = False) -> str:
        return quorate(*words, '--endpoints', self.client, '--command-timeout', '20s', fails=fails)

    def put(self, key: str, value: str) -> None:
        wait_for(f'a put at node {self.id}', lambda: Gateway(self.client, 10).put(key, value), 60)

    def fill(self, size: int) -> None:
        while size_of(served(self.client, 'checkpoint')) < size:
            with contextlib.suppress(ValueError):  # a put may time out
                self.ask('bench', '--duration', '200ms', '--warm-up', '0s', '--connections', 4, '--streams', 16)

    def receipt(self, key: str, value: str) -> Path:
        file = self.folder / f'{key}.tlog-proof'
        wait_for(f'a receipt of node {self.id}', lambda: self.ask('put', key, value, '--receipt', file), 60)
        return file

    def save(self, path: str, name: str) -> Path:
        (self.folder / name).write_bytes(served(self.client, path))
        return self.folder / name

    def await_signers(self, count: int) -> None:
        wait_for(f'{count} signers', lambda: served(self.client, 'keys').split(b'--\n')[-1].count(b'\nkey ') == count, 60)


@contextlib.contextmanager
def machines(count: int) -> Iterator[list[Node]]:
    with tempfile.TemporaryDirectory(prefix='quorate-e2e-') as folder:
        nodes = [Node(Path(folder), number + 1) for number in range(count)]
        try:
            yield nodes
        except Exception:
            for node in nodes:
                print(f'--- node {node.id}\n{node.log()[-2500:]}')
            raise
        finally:
            stop(*(node.process for node in nodes))


def start_all(nodes: list[Node], keyspace: str = 'verifiable = true') -> None:
    for node in nodes:
        node.configure(nodes, keyspace)
        node.start()
