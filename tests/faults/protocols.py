"""A live change of the protocol, as a fault."""
import random
import subprocess
import threading

from harm import fault, pause, up_again, victim
from nodes import PATIENCE, QUORATE, Cluster, wait_for

PROTOCOLS = ('raft', 'multi_paxos', 'zab', 'paxos')


def change_to(cluster: Cluster, rng: random.Random, protocol: str) -> None:
    """Asks until a member confirms it. An answer may be lost, and a change of members has priority."""
    def confirmed() -> bool:
        answer = subprocess.run([QUORATE, 'keyspace', 'set', 'store', '--protocol', protocol, '--endpoints',
                                 rng.choice(cluster.endpoints().split(','))], capture_output=True, text=True, check=False)
        if answer.returncode != 0:
            raise ValueError(answer.stderr)
        return True
    wait_for(f'{protocol} to carry the keyspace', confirmed, 2 * PATIENCE, every=0.2)
    cluster.note(f'changes of the protocol to {protocol}')


@fault()
def change_protocol(cluster: Cluster, rng: random.Random, stretch: float) -> None:
    """Goes through two other protocols and back. A member is killed at about the moment of each change."""
    with victim(cluster, rng) as node:
        def crash() -> None:
            node.kill()
            node.start()

        for protocol in [*rng.sample([p for p in PROTOCOLS if p != cluster.protocol], 2), cluster.protocol]:
            killer = threading.Timer(rng.uniform(0, 0.05), crash)
            killer.start()
            try:
                change_to(cluster, random.Random(rng.random()), protocol)
            finally:
                killer.join()
            up_again(node)
            pause(rng, 0.3, 1.5, stretch)
