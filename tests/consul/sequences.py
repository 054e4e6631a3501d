"""Generated requests, put to a real Consul and to Quorate, whose answers must be the same."""
import base64
import json
import random
import re
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from consul_cluster import Agent, Answer

NODES = ['ext1', 'ext2', 'EXT1']
SERVICES = ['web', 'db']
TAGS = ['a', 'B', 'c.d']
KEYS = ['a', 'a/', 'a/b', 'a/b/c', 'a/d', 'b', 'é <x>']
STATUSES = ['passing', 'passing', 'warning', 'critical']
UNKNOWN = '11111111-2222-3333-4444-555555555555'
FILTERS = {
    'health/service/web': ['Service.Meta.k==v', 'Service.Meta.k != v', 'a in Service.Tags', 'Service.Port == 80',
                           'Checks.Status == warning', 'Checks.Status != passing', 'Service.Tags is empty',
                           'Node.Node matches "^e.*2$"', 'k not in Node.Meta', 'Service.Tags contains "c.d"',
                           'Service.ID not contains "1"', 'Service.Nothing == 1', 'Service.Port == x', 'Service.Tags == a'],
    'catalog/service/web': ['ServiceMeta["k"] == `w`', 'ServiceWeights.Passing != 1', 'ServiceEnableTagOverride == true'],
    'catalog/nodes': ['Meta.k == v', 'Address == "10.0.0.1"', 'TaggedAddresses is not empty', 'Node =='],
    'health/state/any': ['Status == passing', 'ServiceName != ""'],
    'agent/services': ['Service == web', 'Meta is empty', 'Port != 80'],
    'agent/checks': ['Status != critical', 'ServiceID == web1'],
}
RULES = ['key_prefix "a" { policy = "write" }', 'key "a/b" { policy = "deny" }', 'key_prefix "" { policy = "read" }',
         'key_prefix "a/b" { policy = "read" }', 'service "web" { policy = "write" }', 'service_prefix "" { policy = "read" }',
         'node_prefix "ext" { policy = "write" }', 'node_prefix "" { policy = "read" }', 'session_prefix "" { policy = "write" }',
         'query_prefix "q" { policy = "read" }', 'acl = "read"']
# What each server draws or counts by itself.
OWN = {'CreateTime', 'Hash', 'ContentHash', 'CreateIndex', 'ModifyIndex', 'Index', 'LastContact', 'KnownLeader',
       'ConsistencyLevel'}
UUID = re.compile(r'[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}')
# Refusals whose words clients read.
READ_BY_CLIENTS = ('invalid session', 'Invalid Session TTL', 'Permission denied', 'ACL not found')

Request = tuple[str, str, Any]


class Side:
    """One server. Ids that it draws are known as @0, @1 ..., and the index of a key as #KEY#."""

    def __init__(self, agent: Agent) -> None:
        self.agent = agent
        self.ids: list[str] = []

    def fill(self, text: str) -> str:
        def index(found: re.Match[str]) -> str:
            answer = self.agent.call('GET', 'kv/' + quote(KEYS[int(found[1])]))
            return str(answer.json[0]['ModifyIndex']) if answer.status == 200 else '0'
        return re.sub(r'"?#(\d)#"?', index, re.sub(r'@(\d+)', lambda found: self.ids[int(found[1])], text))

    def ask(self, request: Request, token: str | None) -> Answer:
        method, path, body = request
        text = None if body is None else self.fill(body if isinstance(body, str) else json.dumps(body))
        return self.agent.call(method, self.fill(path), text, token and self.fill(token))

    def plain(self, value: Any, name: str = '') -> Any:
        """Without what may differ: ids, indexes, the order of sets, and null for an empty list or map."""
        if isinstance(value, dict):
            if value.get('Service') == 'consul' or value.get('ServiceName') == 'consul':
                return 'the server'
            if 'CheckID' in value:  # Consul keeps the tags that the service had when the check was written
                value = value | {'ServiceTags': None}
            return {key: self.plain(each, key) for key, each in value.items() if key not in OWN} or None
        if isinstance(value, list):
            items = [self.plain(each) for each in value]
            return (sorted(items, key=json.dumps) if name in ('unordered', 'Nodes') else items) or None
        if isinstance(value, str):
            value = re.sub(r'index \d+ != \d+', 'index differs', value)
            return UUID.sub(lambda found: f'@{self.ids.index(found[0])}' if found[0] in self.ids else 'uuid', value)
        return value

    def meaning(self, path: str, answer: Answer) -> Any:
        if not answer.headers.get('Content-Type', '').startswith('application/json') or not answer.body:
            if answer.status == 200:
                return 200, answer.text
            return answer.status, next((words for words in READ_BY_CLIENTS if words in answer.text), '')
        value = answer.json
        if path.startswith('catalog/services'):
            value = {name: sorted(tags) for name, tags in value.items()}
        if path.startswith('agent/health'):  # Consul fills the checks in otherwise than everywhere else
            value = [(each['AggregatedStatus'], each['Service']) for each in (value if isinstance(value, list) else [value])]
            value = [list(each) for each in value]
        if path == 'txn' and value['Errors']:
            value = [error['OpIndex'] for error in value['Errors']][:1] + [value['Errors'][0]['What'].split(',')[0]]
        ordered = path.startswith(('kv', 'txn', 'catalog/nodes'))
        if path.startswith('health/service'):
            value = [each | {'Checks': sorted(each['Checks'], key=lambda check: check['CheckID'])} for each in value]
        return answer.status, self.plain(value, '' if ordered else 'unordered')


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.sessions: list[str] = [UNKNOWN]
        self.queries: list[str] = [UNKNOWN]
        self.tokens: list[str] = []

    def one(self, *choices: Any) -> Any:
        return self.random.choice(choices)

    def some(self, **fields: Any) -> dict[str, Any]:
        return {name: value for name, value in fields.items() if self.random.random() < 0.5}

    def session(self) -> str:
        return self.random.choice(self.sessions[-3:])

    def instance(self) -> str:
        return self.random.choice(SERVICES) + self.random.choice('12')

    def service(self, name_field: str) -> dict[str, Any]:
        instance = self.instance()
        return {'ID': instance, name_field: instance[:-1], **self.some(
            Tags=self.random.sample(TAGS, self.one(0, 1, 2)), Port=self.one(80, 81), Meta={'k': self.one('v', 'w')},
            Address=self.one('10.1.1.1', 'host.example', '::2'), Weights={'Passing': self.one(1, 5), 'Warning': 0})}

    def check(self, node: str) -> dict[str, Any]:
        service = self.one('', self.instance())
        return {'Node': node, 'CheckID': 'c' + service, 'Name': 'c', 'ServiceID': service,
                **self.some(Status=self.one(*STATUSES), Notes='n', Output=self.one('1', '2'))}

    def catalog_write(self) -> Request:
        node = self.one(*NODES[:2])
        if self.random.random() < 0.25:
            part = self.one({}, {'ServiceID': self.instance()}, {'ServiceID': self.instance()}, {'CheckID': 'c'})
            return 'PUT', 'catalog/deregister', {'Node': self.one(*NODES), **part}
        return 'PUT', 'catalog/register', {'Node': node, 'Address': self.one('10.0.0.1', '10.0.0.2'), **self.some(
            NodeMeta={'k': self.one('v', 'w')}, TaggedAddresses={'wan': '10.9.9.9'}, SkipNodeUpdate=True,
            Service=self.service('Service'), Check=self.check(node))}

    def agent_write(self) -> Request:
        instance = self.instance()
        check = self.one(f'service:{instance}', f'service:{instance}:1', 'own')
        ttl = {'TTL': '1h', **self.some(Status=self.one(*STATUSES), Notes='n')}
        checks = self.one({}, {'Check': ttl}, {'Checks': [ttl, ttl]})
        request: Request = self.one(
            *[('PUT', 'agent/service/register' + self.one('', '?replace-existing-checks=true'), self.service('Name') | checks)] * 3,
            ('PUT', f'agent/service/deregister/{instance}', None),
            ('PUT', 'agent/check/register', {'Name': 'own', **ttl}),
            ('PUT', f'agent/check/deregister/{check}', None),
            ('PUT', f'agent/check/{self.one("pass", "warn", "fail")}/{quote(check)}', None),
            ('PUT', f'agent/check/update/{check}', {'Status': self.one(*STATUSES, 'none')}),
            ('PUT', f'agent/service/maintenance/{instance}?enable={self.one("true&reason=r", "false", "x")}', None),
            ('PUT', f'agent/maintenance?enable={self.one("true", "false", "false")}', None))
        return request

    def catalog_read(self) -> Request:
        service, node = self.one(*SERVICES, 'WEB', 'none'), self.one(*NODES, 'n1')
        select = self.one('', '', '?tag=a', '?tag=b&tag=A', '?node-meta=k:v', '?passing', '?stale', '?consistent')
        return 'GET', self.one(
            'catalog/nodes' + select, 'catalog/services' + select, f'catalog/service/{service}{select}', f'catalog/node/{node}',
            f'catalog/node-services/{node}', f'health/service/{service}{select}', f'health/service/{service}{select}',
            f'health/node/{node}', f'health/checks/{service}{select}', f'health/state/{self.one("any", *STATUSES)}{select}',
            'agent/services', 'agent/checks', f'agent/service/{self.instance()}', f'agent/health/service/id/{self.instance()}',
            f'agent/health/service/name/{service}', 'catalog/datacenters'), None

    def filtered_read(self) -> Request:
        path = self.one(*FILTERS)
        a, b = self.one(*FILTERS[path]), self.one(*FILTERS[path])
        return 'GET', f'{path}?filter=' + quote(self.one(a, f'not {a}', f'{a} and {b}', f'not ({a} or {b})')), None

    def key(self) -> Request:
        number = self.random.randrange(len(KEYS))
        path, cas = 'kv/' + quote(KEYS[number]), self.one('cas=0', 'cas=1', f'cas=#{number}#')
        how = self.one('', cas, f'flags={2**64 - 1}', 'acquire=' + self.session(), 'acquire=' + self.session(), 'release=' + self.session())
        request: Request = self.one(
            *[('PUT', f'{path}?{how}', self.one('', 'v', 'w'))] * 4, ('DELETE', f'{path}?{self.one("", cas, "recurse")}', None),
            ('GET', f'{path}?{self.one("", "raw")}', None),
            ('GET', f'{self.one(path, "kv/")}?{self.one("recurse", "keys", "keys&separator=/")}', None))
        return request

    def operations(self) -> list[dict[str, Any]]:
        number, node = self.random.randrange(len(KEYS)), self.one(*NODES[:2])
        verb = self.one('set', 'set', 'get', 'cas', 'delete')
        if self.random.random() < 0.3:
            service = self.service('Service')
            check = self.check(node) | {'ServiceID': self.one('', service['ID'])}
            ops: list[dict[str, Any]] = [{'Node': {'Verb': 'set', 'Node': {'Node': node, 'Address': '10.0.0.3'}}},
                                         {'Service': {'Verb': 'set', 'Node': node, 'Service': service}},
                                         {'Check': {'Verb': 'set', 'Check': check}}][:self.one(1, 2, 3)]
            next(iter(ops[-1].values()))['Verb'] = verb
            # Consul 1.7 drops a write whose node or service is missing, and calls that success.
            return ops if verb in ('set', 'cas') else ops[-1:]
        verb = self.one(verb, verb, 'lock', 'unlock', 'get-tree', 'check-index', 'check-session', 'check-not-exists',
                        'delete-tree', 'delete-cas')
        session = {'Session': self.session()} if verb in ('lock', 'unlock', 'check-session') else {}
        return [{'KV': {'Verb': verb, 'Key': KEYS[number], 'Index': self.one(0, f'#{number}#'), **session,
                        'Value': base64.b64encode(self.one(b'v', b'\xff')).decode()}}]

    def txn(self) -> Request:
        return 'PUT', 'txn', [op for _ in range(self.one(1, 1, 2, 3)) for op in self.operations()]

    def of_sessions(self) -> Request:
        bound = self.one({}, {}, {'Checks': []}, {'Node': self.one(*NODES[:2]), 'NodeChecks': self.one([], ['c'])})
        fields = self.some(Name='s', TTL=self.one('1h', '1h', '3600.0s', '1s'), Behavior=self.one('delete', 'release'))
        request: Request = self.one(
            *[('PUT', 'session/create', {'LockDelay': '0s', **bound, **fields})] * 2,
            ('PUT', f'session/{self.one("destroy", "renew")}/{self.session()}', None),
            ('GET', self.one('session/list', f'session/info/{self.session()}', f'session/node/{self.one("n1", *NODES)}'), None))
        return request

    def of_queries(self) -> Request:
        name, known = self.one('q1', 'q2', 'qt-', ''), self.one(*self.queries[-2:])
        service = {'Service': self.one(*SERVICES), **self.some(OnlyPassing=True, Tags=[self.one('a', '!b')], ServiceMeta={'k': 'v'})}
        query = {'Name': name, 'Service': service, **self.some(DNS={'TTL': '5s'}, Session=self.session())}
        if name == 'qt-':
            query |= {'Template': {'Type': 'name_prefix_match', 'Regexp': '^qt-(.*)$'},
                      'Service': service | {'Service': self.one('${name.suffix}', '${match(1)}')}}
        request: Request = self.one(
            ('POST', 'query', query), ('PUT', f'query/{known}', query), ('DELETE', f'query/{known}', None), ('GET', 'query', None),
            ('GET', f'query/{known}', None),
            *[('GET', f'query/{self.one("q1", "Q2", "qt-web", "none")}/{self.one("execute", "execute", "explain")}', None)] * 3)
        return request

    def request(self) -> Request:
        kinds: list[Callable[[], Request]] = [self.catalog_write, self.agent_write, self.catalog_read, self.filtered_read,
                                              self.key, self.txn, self.of_sessions, self.of_queries]
        return self.random.choices(kinds, [3, 3, 6, 2, 5, 2, 2, 2])[0]()


def documented(request: Request, theirs: Any, ours: Any) -> bool:
    """The differences that docs/guide/consul.md lists."""
    path = request[1]
    if theirs[0] == 403 and ours == (500, 'Invalid Session TTL'):  # a request is checked before the rights to it
        return True
    # An unknown service or check is 404, as in Consul 1.11 and later.
    return path.startswith(('agent/service/', 'agent/check/')) and ours[0] == 404 and theirs[0] in (200, 500)


def compare(consul: Agent, quorate: Agent, seed: int, count: int) -> list[str]:
    """The differences. With ACLs on, the agents' token may do everything, and some requests are made with others."""
    sides, generator = (Side(consul), Side(quorate)), Generator(seed)
    differences: list[str] = []

    def ask(request: Request, token: str | None = None) -> None:
        answers = [side.ask(request, token) for side in sides]
        made = {'session/create': (generator.sessions, 'ID'), 'query': (generator.queries, 'ID'),
                'acl/token': (generator.tokens, 'SecretID')}.get(request[1])
        if made and request[0] != 'GET' and all(answer.status == 200 for answer in answers):
            made[0].append(f'@{len(sides[0].ids)}')
            for side, answer in zip(sides, answers, strict=True):
                side.ids.append(answer.json[made[1]])
        theirs, ours = (side.meaning(request[1], answer) for side, answer in zip(sides, answers, strict=True))
        if theirs != ours and not documented(request, theirs, ours):
            differences.append(f'seed {seed}: {request} with token {token}\n  Consul  {theirs} {answers[0].text[:100]!r}'
                               f'\n  Quorate {ours} {answers[1].text[:100]!r}')

    for number in range(4 if consul.token else 0):
        ask(('PUT', 'acl/policy', {'Name': f'p{number}', 'Rules': '\n'.join(generator.random.sample(RULES, 4))}))
        ask(('PUT', 'acl/token', {'Policies': [{'Name': f'p{number}'}, {'Name': 'p0'}][:generator.one(1, 2)],
                                  **generator.some(ServiceIdentities=[{'ServiceName': 'db'}])}))
        ask(('GET', generator.one('acl/policies', 'acl/token/self', 'acl/policy/name/p0'), None), generator.tokens[-1])
    for _ in range(count):
        request = generator.request()
        # Consul's agent writes to the catalog later, with the token that it got: a weak one leaves the two apart.
        # Consul 1.7 takes the id of a service for its name when it filters catalog/node. And in a transaction it
        # believes the ServiceName of a check, where Quorate looks the service up.
        apart = request[1].startswith('agent' if request[0] == 'PUT' else 'catalog/node/') or (
            request[1] == 'txn' and any(op['Check']['Check']['ServiceID'] for op in request[2] if 'Check' in op))
        weak = consul.token and generator.random.random() < 0.4 and not apart
        ask(request, generator.one('', *generator.tokens) if weak else None)
        if differences and request[0] != 'GET' and str(request) in differences[-1]:
            break  # the states may differ from here on
    return differences
