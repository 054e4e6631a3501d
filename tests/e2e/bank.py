"""Runs bank_tool (tests/faults/tool/bank.cc): transfers and audits over keyspaces, judged for strict serializability."""
import os
import re
import subprocess

from cluster import QUORATE, wait_for

BUILD = os.environ.get('QUORATE_BUILD') or os.path.realpath(QUORATE).removesuffix('/src/apps/cli/quorate')


class Bank:
    """`with Bank(seed, {keyspace: endpoints}) as bank`. The clients work until judge()."""

    def __init__(self, seed: int, keyspaces: dict[str, str]) -> None:
        self.process = subprocess.Popen(
            [os.path.join(BUILD, 'tests', 'faults', 'bank_tool'), str(seed), *(f'{name}={at}' for name, at in keyspaces.items())],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def counts(self) -> list[int]:
        """Of transfers within a keyspace, transfers across keyspaces, and audits."""
        assert self.process.stdin and self.process.stdout
        print(file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, 'bank_tool has ended'
        return [int(count) for count in re.findall(r'\d+', line)[:3]]

    def await_more(self) -> None:
        before = self.counts()
        wait_for('more of each kind', lambda: all(now > was + 1 for now, was in zip(self.counts(), before)), 180)

    def judge(self) -> str:
        """The counts, and a line that begins with FAILED for each finding."""
        said = self.process.communicate(timeout=300)[0]
        assert self.process.returncode == int('FAILED' in said), self.process.returncode
        return said

    def __enter__(self) -> 'Bank':
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
