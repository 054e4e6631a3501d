"""Members that are started with etcd's flags, so that the same test can run etcd, Quorate, or an earlier release."""
import contextlib
import http.client
import json
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from cluster import QUORATE, ROOT, b64, free_port, wait_for

Json = dict[str, Any]
EVERY_KEY = {'key': 'AA==', 'range_end': 'AA=='}
DEBIAN_ETCD = '/usr/bin/etcd' if Path('/usr/bin/etcd').exists() else f'{ROOT}/build/debian/usr/bin/etcd'
AWAY = (OSError, http.client.HTTPException, ValueError)


def execute(*command: str | Path, fails: bool = False) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
    assert (done.returncode != 0) == fails, f'{command}: status {done.returncode}\n{done.stdout}{done.stderr}'
    return done.stderr if fails else done.stdout


class Member:
    def __init__(self, data: Path, program: str, flags: Sequence[str]) -> None:
        self.data, self.program, self.flags = data, program, list(flags)
        self.client, self.peer = f'127.0.0.1:{free_port()}', f'http://127.0.0.1:{free_port()}'
        self.peers = [self]
        self.token = ''
        self.process: subprocess.Popen[bytes] | None = None

    def identity(self) -> list[str]:
        """The flags that a restore takes too."""
        return ['--name', self.data.name, '--data-dir', str(self.data), '--initial-advertise-peer-urls', self.peer,
                '--initial-cluster', ','.join(f'{each.data.name}={each.peer}' for each in self.peers)]

    def start(self, *flags: str) -> None:
        url = f'http://{self.client}'
        with self.data.with_suffix('.log').open('ab') as log:
            self.process = subprocess.Popen(
                [self.program, *self.identity(), '--listen-client-urls', url, '--advertise-client-urls', url,
                 '--listen-peer-urls', self.peer, '--bcrypt-cost=4', *self.flags, *flags], stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process = None

    def log(self) -> str:
        return self.data.with_suffix('.log').read_text(errors='replace')

    def stream(self, path: str, request: Json | list[Json], token: str | None = None) -> Iterator[Json]:
        token = self.token if token is None else token
        with contextlib.closing(http.client.HTTPConnection(self.client, timeout=30)) as connection:
            body = ''.join(map(json.dumps, request if isinstance(request, list) else [request]))
            connection.request('POST', '/v3/' + path, body, {'Authorization': token} if token else {})
            yield from map(json.loads, connection.getresponse())

    def post(self, path: str, request: Json, token: str | None = None) -> Json:
        return next(self.stream(path, request, token), {'code': 14, 'message': 'no answer'})

    def call(self, path: str, **request: Any) -> Json:
        answer = self.post(path, request)
        if 'code' in answer:
            raise ValueError(f'{path}: {answer}')
        return answer

    def put(self, key: str, value: str = 'v', lease: int = 0) -> Json:
        return self.call('kv/put', key=b64(key), value=b64(value), lease=lease)

    def records(self, revision: int = 0) -> list[Json]:
        return list(self.call('kv/range', revision=revision, **EVERY_KEY).get('kvs', []))

    def revision(self) -> int:
        return int(self.call('kv/range', key='AA==')['header']['revision'])

    def serves(self) -> bool:
        assert self.process and self.process.poll() is None, self.log()
        return self.post('auth/authenticate', {}, '').get('code') in (3, 9)  # refused after a linearizable read

    def leads(self) -> bool:
        status = self.call('maintenance/status')
        return bool(status.get('leader') == status['header']['member_id'])

    def log_in(self, name: str = 'root', password: str = 'secret') -> None:
        self.token = self.post('auth/authenticate', {'name': name, 'password': password}, '').get('token', '')

    def enable_users(self) -> None:
        wait_for('the first user', lambda: self.call('auth/user/add', name='root', password='secret'))
        self.call('auth/user/grant', user='root', role='root')
        self.call('auth/enable')
        self.log_in()

    def verb(self, *words: str | Path, fails: bool = False) -> str:
        user = ['--user=root:secret'] if self.token else []
        return execute(QUORATE, *words, '--endpoints', self.client, '--command-timeout=30s', *user, fails=fails)


class Site(contextlib.ExitStack):
    """A temporary directory. Everything that is started in it ends with it."""

    def __init__(self) -> None:
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix='quorate-e2e-')))

    def members(self, name: str, count: int = 1, program: str = QUORATE, flags: Sequence[str] = ()) -> list[Member]:
        members = [Member(self.folder / f'{name}{i}', program, flags) for i in range(count)]
        for member in members:
            member.peers = members
            self.callback(member.kill)
        return members

    def spawn(self, *command: str | Path, **options: Any) -> 'subprocess.Popen[str]':
        process = self.enter_context(subprocess.Popen(command, text=True, **options))
        self.callback(process.kill)
        return process


def started(members: list[Member], *flags: str) -> list[Member]:
    for member in members:
        member.start(*flags)
    for member in members:
        wait_for(f'{member.data.name} to serve', member.serves, 60)
    return members


def leader_of(members: list[Member]) -> Member:
    leader: Member = wait_for('a leader', lambda: next((m for m in members if m.process and m.leads()), None))
    return leader


def endpoints_of(members: list[Member]) -> str:
    return ','.join(member.client for member in members)


class Writer(threading.Thread):
    """Puts new keys at the members in turn, until its `with` ends."""

    def __init__(self, members: list[Member], prefix: str) -> None:
        super().__init__()
        self.members, self.prefix = members, prefix
        self.acknowledged: set[str] = set()
        self.ended = threading.Event()

    def run(self) -> None:
        number = 0
        while not self.ended.wait(0.003):
            number += 1
            with contextlib.suppress(*AWAY):
                self.members[number % len(self.members)].put(f'{self.prefix}{number}')
                self.acknowledged.add(b64(f'{self.prefix}{number}'))

    def await_more(self) -> None:
        goal = len(self.acknowledged) + 30
        wait_for('more writes', lambda: len(self.acknowledged) >= goal, 90)

    def missing_at(self, member: Member) -> set[str]:
        return self.acknowledged - {record['key'] for record in member.records()}

    def __enter__(self) -> 'Writer':
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.join()
