"""Stands in for the pods' network, for kube-proxy and for the cluster's DNS. It all lies in a network namespace of the
suite's own, which has no way out. Names and Services follow the EndpointSlices of the real controller."""
import contextlib
import itertools
import random
import selectors
import socket
import struct
import subprocess
import threading
from collections.abc import Callable

from cluster import wait_for
from control import PORT, SERVICE, Control, Object, Watched

BRIDGE = '10.244.0.1'
Address = tuple[str, int]


def ip(commands: str, inside: int | None = None) -> None:
    enter = [] if inside is None else ['nsenter', f'--target={inside}', '--net']
    subprocess.run([*enter, 'ip', '-batch', '-'], input=commands.replace('; ', '\n') + '\n', text=True, check=True)


def resolv_conf(namespace: str) -> str:
    return f'nameserver {BRIDGE}\nsearch {namespace}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n'


def bring_up() -> None:
    ip(f'link set lo up; link add name pods address 02:00:00:00:00:01 type bridge; address add {BRIDGE}/16 dev pods; '
       'link set pods up')


def carry(client: socket.socket, targets: list[Address]) -> None:
    with client, contextlib.suppress(OSError, IndexError), socket.create_connection(random.choice(targets), 2) as server:
        server.settimeout(None)
        with selectors.DefaultSelector() as both:
            for end, other in ((client, server), (server, client)):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                both.register(end, selectors.EVENT_READ, (end, other))
            while True:
                for key, _ in both.select():
                    if not (data := key.data[0].recv(1 << 16)):
                        return
                    key.data[1].sendall(data)


class Network:
    def __init__(self, control: Control) -> None:
        self.numbers = itertools.count(2)
        self.open: set[Address] = set()
        self.forward((SERVICE, 443), lambda: [('127.0.0.1', PORT)])
        self.slices = Watched(control, '/apis/discovery.k8s.io/v1/endpointslices')
        self.services = Watched(control, '/api/v1/services', self.serve)
        threading.Thread(target=self.answer_names, daemon=True).start()

    def sandbox(self) -> tuple[subprocess.Popen[bytes], str]:
        """A process that holds a pod's network, and its address. No address is used twice."""
        number = next(self.numbers)
        address = f'10.244.{number // 250}.{number % 250 + 2}'
        holder = subprocess.Popen(['unshare', '--net', 'sleep', 'infinity'])
        wait_for('the namespace', lambda: open(f'/proc/{holder.pid}/comm').read() == 'sleep\n')
        ip(f'link add name pod{number} type veth peer name eth0 netns {holder.pid}; link set pod{number} master pods up')
        ip(f'link set lo up; address add {address}/16 dev eth0; link set eth0 up; route add default via {BRIDGE}', holder.pid)
        return holder, address

    def endpoints(self, namespace: str, service: str) -> list[Object]:
        return [endpoint for each in self.slices.of(namespace)
                if each['metadata']['labels']['kubernetes.io/service-name'] == service
                for endpoint in each.get('endpoints') or [] if endpoint['conditions'].get('ready')]

    def serve(self, service: Object) -> None:
        about, address = service['metadata'], service['spec']['clusterIP']
        for port in (each['port'] for each in service['spec']['ports'] if address != 'None'):
            self.forward((address, port), lambda port=port: [
                (each['addresses'][0], port) for each in self.endpoints(about['namespace'], about['name'])])

    def forward(self, address: Address, targets: Callable[..., list[Address]]) -> None:
        if address in self.open:
            return
        self.open.add(address)
        ip(f'address replace {address[0]}/32 dev lo')
        listener = socket.create_server(address)

        def accept() -> None:
            while True:
                threading.Thread(target=carry, args=(listener.accept()[0], targets()), daemon=True).start()
        threading.Thread(target=accept, daemon=True).start()

    def addresses_of(self, labels: list[str]) -> list[str]:
        if labels[-3:] != ['svc', 'cluster', 'local'] or len(labels) not in (5, 6):
            return []
        *pod, name, namespace = labels[:-3]
        service = self.services.get(namespace, name)
        if service and service['spec']['clusterIP'] != 'None':
            return [] if pod else [service['spec']['clusterIP']]
        return [each['addresses'][0] for each in self.endpoints(namespace, name) if pod in ([], [each.get('hostname')])]

    def answer_names(self) -> None:
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind((BRIDGE, 53))
        while True:
            query, asker = server.recvfrom(512)
            labels, at = [], 12
            while query[at]:
                labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
                at += 1 + query[at]
            found = self.addresses_of(labels)
            records = [struct.pack('!HHHIH', 0xc00c, 1, 1, 0, 4) + socket.inet_aton(each)
                       for each in found if query[at + 1:at + 3] == b'\0\1']
            head = query[:2] + struct.pack('!5H', 0x8580 if found else 0x8583, 1, len(records), 0, 0)
            with contextlib.suppress(OSError):
                server.sendto(head + query[12:at + 5] + b''.join(records), asker)
