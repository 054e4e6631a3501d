"""A cluster whose first member lies (tests/traitor). Its clients go through `quorate proxy`."""
import os
import subprocess
import uuid

from nodes import QUORATE, Cluster, Node, Trouble, free_port, wait_for


class BetrayedCluster(Cluster):
    def __init__(self, directory: str, size: int, seed: int, protocol: str, flush_after: int) -> None:
        super().__init__(directory, size, seed, protocol, flush_after)
        self.address = f'127.0.0.1:{free_port()}'
        with open(os.path.join(directory, 'proxy.log'), 'ab') as log:
            self.clients_proxy = subprocess.Popen(
                [QUORATE, 'proxy', '--endpoints', super().endpoints(), '--listen', self.address], stdout=log, stderr=log)

    def program(self) -> list[str]:
        return ['env', 'QUORATE_TRAITORS=1', os.path.join(os.path.dirname(os.path.realpath(QUORATE)), 'quorate-traitor')]

    def honest(self) -> list[Node]:
        return self.nodes[1:]

    def endpoints(self) -> str:
        return self.address

    def etcdctl(self, *words: str) -> str:
        return subprocess.run(['etcdctl', '--endpoints', self.address, *words], capture_output=True, text=True,
                              check=False).stdout.strip()

    def settle(self) -> None:
        super().settle()
        value = f'truth {uuid.uuid4()}'
        wait_for('a put through the proxy', lambda: self.etcdctl('put', 'witness', value) == 'OK')
        told = wait_for('a get through the proxy', lambda: self.etcdctl('get', 'witness', '--print-value-only'))
        if told != value:
            raise Trouble(f'etcdctl wrote "{value}" through the proxy, and read "{told}"')

    def end(self) -> None:
        self.clients_proxy.kill()
        self.clients_proxy.wait()
        super().end()
