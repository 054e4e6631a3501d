"""The scenario that ../run describes, over the JSON gateway. One token serves at every member."""
import base64
import collections
import http.client
import itertools
import json
import os
import sys
import time
from collections.abc import Iterator
from typing import Any

USER = os.environ.get('CLIENT_USER')
ENDPOINTS = collections.deque(sys.argv[1].split(','))
HEADERS: dict[str, str] = {}
PERMISSION_DENIED, UNAVAILABLE = 7, 14


def b64(text: object) -> str:
    return base64.b64encode(str(text).encode()).decode()


def stream(path: str, **request: object) -> Iterator[Any]:
    connection = http.client.HTTPConnection(ENDPOINTS[0], timeout=10)
    connection.request('POST', '/v3/' + path, json.dumps(request), HEADERS)
    return map(json.loads, connection.getresponse())


def call(path: str, **request: object) -> Any:
    while True:
        try:
            answer = next(stream(path, **request))
            if answer.get('code') != UNAVAILABLE:
                return answer
        except (OSError, http.client.HTTPException, StopIteration) as error:
            print('failing over after', type(error).__name__)
        ENDPOINTS.rotate()


def main() -> None:
    if USER:
        HEADERS['Authorization'] = call('auth/authenticate', name=USER, password=os.environ['CLIENT_PASSWORD'])['token']
    lease, key, count = call('lease/grant', TTL=15)['ID'], b64('gateway/count'), 1
    call('kv/put', key=b64('gateway/alive'), lease=lease)
    first = call('kv/put', key=key, value=b64(count))['header']['revision']
    while 'kvs' not in call('kv/range', key=b64('gateway/stop')):
        call('lease/keepalive', ID=lease)
        call('kv/txn', compare=[{'key': key, 'target': 'VALUE', 'value': b64(count)}],
             success=[{'request_put': {'key': key, 'value': b64(count + 1)}}])
        count += 1
        time.sleep(0.05)
    answers = stream('watch', create_request={'key': key, 'start_revision': first})
    seen = (event['kv']['value'] for answer in answers for event in answer['result'].get('events', []))
    assert list(itertools.islice(seen, count)) == [b64(n + 1) for n in range(count)]
    assert call('kv/put', key=b64('foreign')).get('code') == (PERMISSION_DENIED if USER else None)
    call('lease/revoke', ID=lease)


if __name__ == '__main__':
    main()
