"""Nodes from files of their own, for far_test.py and bench/far."""
import json
import os
import subprocess

from cluster import QUORATE, free_port, stop


class Sites:
    """`node` has further keys of each one's [node]."""

    def __init__(self, folder: str, node: list[str], keyspace: str = '') -> None:
        self.folder = folder
        os.mkdir(self.folder)
        self.endpoints = [f'127.0.0.1:{free_port()}' for _ in node]
        peers = json.dumps([f'{i + 1}=127.0.0.1:{free_port()}' for i in range(len(node))])
        for i, keys in enumerate(node):
            with open(os.path.join(self.folder, f'{i}.toml'), 'w', encoding='utf-8') as file:
                file.write(f'[node]\nid = {i + 1}\ndata = "d{i}"\ncores = 1\npeers = {peers}\n{keys}\n'
                           f'[[keyspace]]\nname = "k"\nlisten = "{self.endpoints[i]}"\n{keyspace}\n')
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> 'Sites':
        for i in range(len(self.endpoints)):
            self.start(i)
        return self

    def __exit__(self, *_: object) -> None:
        stop(*self.processes.values())

    def start(self, i: int) -> None:
        with open(os.path.join(self.folder, f'{i}.log'), 'ab') as log:
            self.processes[i] = subprocess.Popen([QUORATE, 'serve', '--config', f'{i}.toml'], cwd=self.folder,
                                                 stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def kill(self, i: int) -> None:
        self.processes[i].kill()
        self.processes[i].wait()
