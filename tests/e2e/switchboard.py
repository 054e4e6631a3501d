"""The links between nodes go through this program, so that it can cut them without root."""
import os
import select
import socket
import subprocess
import threading
from contextlib import suppress
from pathlib import Path


class Switchboard:
    def __init__(self) -> None:
        self.processes: dict[int, subprocess.Popen[bytes]] = {}  # by node
        self.side: set[int] = set()  # these reach only each other

    def stand_before(self, node: int, port: int) -> int:
        """Gives the port at which the others reach that node."""
        server = socket.create_server(('127.0.0.1', 0))

        def accept() -> None:
            while True:
                threading.Thread(target=self.carry, args=(server.accept()[0], node, port), daemon=True).start()
        threading.Thread(target=accept, daemon=True).start()
        return int(server.getsockname()[1])

    def dialler(self, local: int, remote: int) -> int:
        """The node that has the connection between these ports, or 0."""
        rows = [line.split() for line in Path('/proc/net/tcp').read_text().splitlines()]
        names = {f'socket:[{row[9]}]' for row in rows if row[1].endswith(f':{local:04X}') and row[2].endswith(f':{remote:04X}')}
        for node, process in list(self.processes.items()):
            for descriptor in Path(f'/proc/{process.pid}/fd').glob('*'):
                with suppress(OSError):
                    if os.readlink(descriptor) in names:
                        return node
        return 0

    def carry(self, near: socket.socket, to: int, port: int) -> None:
        with suppress(OSError), near, socket.create_connection(('127.0.0.1', port)) as far:
            by = 0
            for each in (near, far):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                ready = select.select([near, far], [], [])[0][0]
                data = ready.recv(1 << 16)
                if side := self.side:
                    by = by or self.dialler(near.getpeername()[1], near.getsockname()[1])
                if not data or (to in side) != (by in side):
                    return
                (far if ready is near else near).sendall(data)
