"""The scenario that ../run describes, with python-etcd3. The library knows one endpoint, so this program fails over."""
import itertools
import os
import sys
import time
from typing import Any

import etcd3
import grpc

USER = os.environ.get('CLIENT_USER')
ENDPOINTS = itertools.cycle(sys.argv[1].split(','))


def connect() -> Any:
    host, port = next(ENDPOINTS).split(':')
    client = etcd3.client(host, port, timeout=10, user=USER, password=os.environ.get('CLIENT_PASSWORD'))
    # gRPC sends call credentials over TLS only. The library sends the token as metadata too.
    client.call_credentials = client.watcher._credentials = None
    return client


def count_until_stopped(client: Any, lease: int) -> int:
    while True:
        assert next(client.refresh_lease(lease)).TTL > 0
        count = int(client.get('python/count')[0])
        if client.get('python/stop')[0] is not None:
            return count
        client.replace('python/count', str(count), str(count + 1))
        time.sleep(0.05)


def is_denied(client: Any) -> bool:
    try:
        client.put('foreign', '')
    except grpc.RpcError as error:
        return bool(error.code() == grpc.StatusCode.PERMISSION_DENIED)
    return False


def main() -> None:
    client = connect()
    lease = client.lease(15).id
    client.put('python/alive', '', lease)
    first = client.put('python/count', '1').header.revision
    count = 0
    while not count:
        try:
            client = client or connect()
            count = count_until_stopped(client, lease)
        except (etcd3.Etcd3Exception, grpc.RpcError) as error:
            print('failing over after', type(error).__name__)
            client = None
    events, cancel = client.watch('python/count', start_revision=first)
    assert [int(event.value) for event in itertools.islice(events, count)] == list(range(1, count + 1))
    cancel()
    assert is_denied(client) == bool(USER)
    client.revoke_lease(lease)


if __name__ == '__main__':
    main()
