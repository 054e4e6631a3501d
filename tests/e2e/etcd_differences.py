"""The requests for which Quorate and a version of etcd are known to differ; docs/guide/from-etcd.md lists them."""
from base64 import b64decode
from collections.abc import Iterator

from members import Json

NAMES = {'kv/range': 'request_range', 'kv/put': 'request_put', 'kv/deleterange': 'request_delete_range'}


def parts(path: str, request: Json) -> Iterator[tuple[str, Json]]:
    """The request itself, and all comparisons and operations in it."""
    yield NAMES.get(path, path), request
    for compare in request.get('compare', []):
        yield 'compare', compare
    for operation in request.get('success', []) + request.get('failure', []):
        yield from parts(*next(iter(operation.items())))


def is_empty_range(span: Json) -> bool:
    return span.get('range_end', 'AA==') != 'AA==' and b64decode(span['range_end']) <= b64decode(span['key'])


def differs(minor: int, user: str, kind: str, part: Json) -> bool:
    reasons = {
        'etcd sorts only limit + 1 keys if no order is named':
            part.get('limit') and part.get('sort_target') and not part.get('sort_order'),
        '3.4 grants empty ranges': minor == 4 and 'perm' in part and is_empty_range(part['perm']),
        '3.4 checks no rights to leases, compactions and nested transactions':
            minor == 4 and user != 'root' and (kind.startswith(('lease/', 'kv/compaction', 'request_txn'))
                                               or part.get('lease') or part.get('prev_kv')),
        'etcd answers a transaction without keys to anybody':
            user != 'root' and kind.endswith('txn') and not any(part.values()),
        'the right to an empty range depends on the shape of etcd\'s tree': user != 'root' and is_empty_range(part),
        '3.7 gives no lease with keys_only': minor >= 7 and part.get('keys_only'),
        '3.4 has no AuthStatus': minor == 4 and kind == 'auth/status',
        '3.5 and 3.6 tell AuthStatus only to root': minor in (5, 6) and user != 'root' and kind == 'auth/status',
    }
    return any(reasons.values())


def avoided(minor: int, user: str, path: str, request: Json) -> bool:
    every = list(parts(path, request))
    # etcd overlooks a deletion without an end when it checks a transaction for keys that are written twice.
    open_ended = any(kind == 'request_delete_range' and part.get('range_end') == 'AA==' for kind, part in every)
    if open_ended and any(kind == 'request_put' for kind, _ in every):
        return True
    return any(differs(minor, user, kind, part) for kind, part in every)


def refused_alike(theirs: Json, ours: Json) -> bool:
    """A request with two faults may be refused for either."""
    first, second = (answer.get('message', '').removeprefix('etcdserver: ') for answer in (theirs, ours))
    malformed = ('value is provided', 'lease is provided', 'key is not provided', 'duplicate key given in txn request')
    return (first, second) in [('requested lease not found', 'key not found'),
                               *((fault, 'user name is empty') for fault in malformed)]
