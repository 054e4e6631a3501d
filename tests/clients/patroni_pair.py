"""Two PostgreSQL nodes under Patroni. First the cluster's leader is killed, then the primary database."""
import contextlib
import json
import os
import shutil
import signal
import subprocess
from pathlib import Path

from cluster import b64, free_port, stop, wait_for
from members import Member, Site, leader_of


class Database:
    def __init__(self, site: Site, name: str, store: dict[str, str], kind: str = 'etcd3') -> None:
        self.port, self.home = free_port(), site.folder / name
        self.programs = max(Path('/usr/lib/postgresql').glob('*/bin'))
        api, address = f'127.0.0.1:{free_port()}', f'127.0.0.1:{self.port}'
        self.home.mkdir()
        (self.home / 'patroni.yml').write_text(json.dumps({
            'scope': 'pair', 'namespace': '/patroni/', 'name': name, kind: store, 'watchdog': {'mode': 'off'},
            'restapi': {'listen': api, 'connect_address': api},
            'bootstrap': {'dcs': {'ttl': 20, 'loop_wait': 2, 'retry_timeout': 8}, 'initdb': ['no-sync']},
            'postgresql': {'listen': address, 'connect_address': address, 'data_dir': str(self.home / 'data'),
                           'bin_dir': str(self.programs), 'pgpass': str(self.home / 'pgpass'),
                           'parameters': {'unix_socket_directories': ''},
                           'authentication': {'superuser': {'username': 'postgres'},
                                              'replication': {'username': 'replicator', 'password': 'secret'}}}}))
        user = 'postgres' if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root
        if user:
            site.folder.chmod(0o755)
            shutil.chown(self.home, user)
        self.patroni = site.spawn('patroni', 'patroni.yml', cwd=self.home, user=user, stderr=subprocess.STDOUT,
                                  stdout=site.enter_context((site.folder / f'{name}.out').open('w')))
        site.callback(stop, self.patroni, seconds=60)

    def sql(self, query: str) -> str:
        """The result; empty after an error."""
        return subprocess.run([self.programs / 'psql', '-XAt', '-h', '127.0.0.1', '-p', str(self.port), '-U', 'postgres',
                               '-c', query], capture_output=True, text=True, timeout=60, check=False).stdout.strip()

    def awaits(self, query: str, result: str) -> None:
        wait_for(f'{query} at {self.home.name}', lambda: self.sql(query) == result, 180, every=1)

    def crash(self) -> None:
        self.patroni.kill()
        with contextlib.suppress(ProcessLookupError):
            os.kill(int((self.home / 'data/postmaster.pid').read_text().split()[0]), signal.SIGQUIT)


def outlast(member: Member, seconds: int) -> None:
    """Waits until a lease of that TTL has expired. By then every such lease that nobody renews has expired too."""
    lease = wait_for('a lease', lambda: member.call('lease/grant', TTL=seconds))['ID']
    wait_for('its end', lambda: member.call('lease/timetolive', ID=lease).get('TTL') == '-1', 120, every=0.5)


def fail_over_both(site: Site, members: list[Member], store: dict[str, str]) -> None:
    primary = Database(site, 'first', store)
    primary.awaits('create table t as select 1 as n', 'SELECT 1')
    standby = Database(site, 'second', store)
    standby.awaits('select sum(n) from t', '1')
    lock = members[0].call('kv/range', key=b64('/patroni/pair/leader'))['kvs']
    leader_of(members).kill()
    survivor = leader_of(members)
    outlast(survivor, 20)
    assert survivor.call('kv/range', key=b64('/patroni/pair/leader'))['kvs'] == lock, 'the primary kept its lock'
    assert primary.sql('insert into t values (2)') == 'INSERT 0 1'
    standby.awaits('select sum(n) from t', '3')
    primary.crash()
    standby.awaits('insert into t values (4)', 'INSERT 0 1')
    assert standby.sql('select sum(n) from t') == '7'
