"""Two PostgreSQL servers under Patroni with `zookeeper:`. The primary stays when the ensemble loses its leader. The replica
takes over when the primary's session expires."""
import glob
import json
import os
import pwd
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from cluster import free_port, stop, wait_for

BINARIES = max(glob.glob('/usr/lib/postgresql/*/bin'))


class Database:
    def __init__(self, folder: str, name: str) -> None:
        self.port, self.data = free_port(), Path(folder, name)
        api, address = f'127.0.0.1:{free_port()}', f'127.0.0.1:{self.port}'
        settings = {
            'scope': 'test', 'name': name, 'zookeeper': {'hosts': sys.argv[1].split(',')}, 'watchdog': {'mode': 'off'},
            'restapi': {'listen': api, 'connect_address': api},
            'bootstrap': {'dcs': {'ttl': 20, 'loop_wait': 1, 'retry_timeout': 9}, 'initdb': ['no-sync', {'auth': 'trust'}]},
            'postgresql': {'listen': address, 'connect_address': address, 'data_dir': str(self.data), 'bin_dir': BINARIES,
                           'pgpass': f'{self.data}.pgpass', 'basebackup': ['no-sync', {'checkpoint': 'fast'}],
                           'parameters': {'unix_socket_directories': folder, 'fsync': 'off'},
                           'authentication': {'superuser': {'username': 'postgres'}, 'replication': {'username': 'copier'}}}}
        self.data.with_suffix('.yml').write_text(json.dumps(settings), encoding='utf-8')
        with self.data.with_suffix('.log').open('wb') as log:
            self.patroni = subprocess.Popen(['patroni', f'{self.data}.yml'], cwd=folder, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, env={'PATH': os.defpath, 'HOME': folder})

    def sql(self, statement: str) -> str:
        return subprocess.run([f'{BINARIES}/psql', '-XAt', '-h', '127.0.0.1', '-p', str(self.port), '-U', 'postgres', '-c', statement],
                              capture_output=True, text=True, timeout=60, check=False).stdout.strip()

    def answers(self, statement: str, expected: str) -> None:
        wait_for(f'{self.data.name}: {statement}', lambda: self.sql(statement) == expected, 120, 0.5)

    def log(self) -> str:
        return self.data.with_suffix('.log').read_text(encoding='utf-8')

    def crash(self) -> None:
        self.patroni.kill()
        os.kill(int((self.data / 'postmaster.pid').read_text(encoding='utf-8').split()[0]), signal.SIGQUIT)


def fail_over(folder: str, started: list[Database]) -> None:
    started.append(first := Database(folder, 'first'))
    first.answers('create table t as select 1', 'SELECT 1')
    started.append(second := Database(folder, 'second'))
    second.answers('select count(*) from t', '1')
    for _ in range(3):
        input('kill the leader\n')
    holds = 'the leader with the lock'
    rounds = first.log().count(holds)
    wait_for('three more rounds of Patroni', lambda: first.log().count(holds) >= rounds + 3, 90)
    assert 'demot' not in first.log().lower(), 'the primary was demoted'
    assert first.sql('insert into t values (2)') == 'INSERT 0 1'
    second.answers('select count(*), pg_is_in_recovery() from t', '2|t')
    first.crash()
    input('kill the leader\n')
    second.answers('select count(*), pg_is_in_recovery() from t', '2|f')


def main() -> None:
    if os.geteuid() == 0:  # PostgreSQL does not run as root
        os.chdir('/')
        os.setuid(pwd.getpwnam('postgres').pw_uid)
    started: list[Database] = []
    with tempfile.TemporaryDirectory(dir='/tmp') as folder:
        try:
            fail_over(folder, started)
        except AssertionError:
            print(*(database.log()[-3000:] for database in started), sep='\n---\n')
            raise
        finally:
            stop(*(database.patroni for database in started), seconds=50)


if __name__ == '__main__':
    main()
