"""One zkCli session at the leader, which is killed between its commands. Arguments: the command of Java, and the servers."""
import subprocess
import sys
from pathlib import Path

from cluster import stop, wait_for
from ensemble import word

OUTPUT = Path('zkcli.out')


def converse(shell: subprocess.Popen[str]) -> None:
    def shows(text: str, behind: int) -> None:
        wait_for(text, lambda: text in OUTPUT.read_text(encoding='utf-8')[behind:], 90)

    def ask(command: str, answer: str) -> None:
        behind = OUTPUT.stat().st_size
        print(command, file=shell.stdin, flush=True)
        shows(answer, behind)

    shows('SyncConnected', 0)
    ask('create /app hello', 'Created /app')
    ask('create -e -s /app/member-', 'Created /app/member-0000000000')
    ask('create -c /box', 'Created /box')
    ask('setquota -n 10 /app\nlistquota /app', 'count=2')
    ask('addauth digest me:secret\nwhoami', 'digest: me')
    ask('addWatch /box\nget -w /app', 'hello')
    before = OUTPUT.stat().st_size
    input('kill the leader\n')
    shows('SyncConnected', before)
    ask('getEphemerals', '[/app/member-0000000000]')
    ask('set /app bye', 'type:NodeDataChanged path:/app')
    ask('create /box/in', 'type:NodeCreated path:/box/in')
    ask('set -v 0 /app late', 'version No is not valid')
    ask('setAcl /box auth::cdr\ngetAcl /box', "'digest,'me:")
    ask('stat /app', 'numChildren = 1')
    ask('deleteall /app\nls /', '[box, zookeeper]')
    ask('config', 'server.3=127.0.0.1')
    ask('reconfig -remove 1', 'Committed new configuration:\nserver.2=')


def main() -> None:
    leader = next(host for host in sys.argv[-1].split(',') if 'Mode: leader' in word(int(host.split(':')[1]), 'srvr'))
    with OUTPUT.open('wb') as output:
        shell = subprocess.Popen([*sys.argv[1:-1], 'org.apache.zookeeper.ZooKeeperMain', '-server', leader], text=True,
                                 stdin=subprocess.PIPE, stdout=output, stderr=output)
    try:
        converse(shell)
    except AssertionError:
        print(OUTPUT.read_text(encoding='utf-8'))
        raise
    finally:
        stop(shell)


if __name__ == '__main__':
    main()
