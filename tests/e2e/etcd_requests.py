"""Random requests for etcd's JSON gateway. Keys, leases, users and roles are few, so that requests meet."""
import random

from cluster import b64
from members import Json

KEYS = ['a', 'a/1', 'a/2', 'b', 'b\0', 'c', 'c/é', 'd']
USERS = ['ann', 'bob']
ROLES = ['red', 'blue']
LEASES = [1, 2, 3]


class Requests:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.revision = 1  # of the store; the caller keeps it up to date
        # One range for each first key: with more, etcd may list a range twice instead of changing its permission.
        self.permissions = [{**self.span(), 'key': b64(key)} for key in KEYS]

    def some(self, chance: float, **fields: object) -> Json:
        return {name: value for name, value in fields.items() if self.random.random() < chance}

    def recent(self) -> int:
        return max(0, self.revision + self.random.randint(-12, 1))

    def key(self) -> str:
        return b64('' if self.random.random() < 0.005 else self.random.choice(KEYS))

    def value(self) -> str:
        return b64(self.random.choice(['', 'x', 'y', 'zz']))

    def span(self) -> Json:
        return {'key': self.key(), **self.some(0.5, range_end=b64(self.random.choice([*KEYS, 'e', 'e', '\0', '\0'])))}

    def put(self) -> Json:
        return {'key': self.key(), **self.some(0.8, value=self.value()),
                **self.some(0.2, lease=self.random.choice(LEASES), prev_kv=True),
                **self.some(0.04, ignore_value=True, ignore_lease=True)}

    def read(self) -> Json:
        bounds = {f'{end}_{kind}_revision': self.recent() for end in ('min', 'max') for kind in ('mod', 'create')}
        return {**self.span(), **self.some(0.08, count_only=True, keys_only=True, serializable=True, **bounds),
                **self.some(0.25, limit=self.random.randint(0, 3), revision=self.recent(),
                            sort_order=self.random.randrange(3), sort_target=self.random.randrange(5))}

    def delete(self) -> Json:
        return {**self.span(), **self.some(0.4, prev_kv=True)}

    def compare(self) -> Json:
        targets = [('version', self.random.randrange(3)), ('create_revision', self.recent()),
                   ('mod_revision', self.recent()), ('value', self.value()), ('lease', self.random.randrange(3))]
        target = self.random.randrange(len(targets))
        field, value = targets[target]
        return {**self.span(), 'result': self.random.randrange(4), 'target': target, field: value}

    def operation(self, depth: int) -> Json:
        if depth < 2 and self.random.random() < 0.15:
            return {'request_txn': self.txn(depth + 1)}
        kinds = [('put', self.put), ('put', self.put), ('range', self.read), ('delete_range', self.delete)]
        name, make = self.random.choice(kinds)
        return {'request_' + name: make()}

    def txn(self, depth: int = 0) -> Json:
        return {'compare': [self.compare() for _ in range(self.random.randrange(3))],
                **{branch: [self.operation(depth) for _ in range(self.random.randrange(4))]
                   for branch in ('success', 'failure')}}

    def of_keys(self) -> tuple[str, Json]:
        lease = {'ID': self.random.choice(LEASES)}
        return self.choose([
            (30, 'kv/put', self.put()), (25, 'kv/range', self.read()), (5, 'kv/deleterange', self.delete()),
            (25, 'kv/txn', self.txn()), (1, 'kv/compaction', {'revision': max(1, self.recent()), 'physical': True}),
            (6, 'lease/grant', {**lease, 'TTL': 3600}), (2, 'lease/revoke', lease), (1, 'lease/leases', {}),
            (3, 'lease/timetolive', {**lease, **self.some(0.7, keys=True)})])

    def of_users(self) -> tuple[str, Json]:
        user, role = self.random.choice(USERS), self.random.choice(ROLES)
        permitted = self.random.choice(self.permissions)
        password = {'name': user, 'password': 'secret'}
        path, request = self.choose([
            (8, 'user/add', password), (1, 'user/delete', {'name': user}), (1, 'user/changepw', password),
            (3, 'user/get', {'name': user}), (1, 'user/list', {}), (10, 'user/grant', {'user': user, 'role': role}),
            (1, 'user/revoke', {'name': user, 'role': role}), (8, 'role/add', {'name': role}),
            (1, 'role/delete', {'role': role}), (3, 'role/get', {'role': role}), (1, 'role/list', {}),
            (20, 'role/grant', {'name': role, 'perm': {**permitted, 'permType': self.random.randrange(3)}}),
            (5, 'role/revoke', {'role': role, **permitted}), (4, 'enable', {}), (1, 'disable', {}),
            (2, 'status', {}), (2, 'authenticate', {'name': user, 'password': 'wrong'})])
        return 'auth/' + path, request

    def choose(self, choices: list[tuple[int, str, Json]]) -> tuple[str, Json]:
        return self.random.choices(choices, [choice[0] for choice in choices])[0][1:]
