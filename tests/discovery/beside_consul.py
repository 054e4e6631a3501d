"""The same catalog, questions and service files for Consul and for Quorate."""
import dataclasses
import itertools
import os
import subprocess
from typing import Any

from peers import consul_servers  # isort: skip
from cluster import QUORATE, wait_for
from discovery import Agent, Agents, Dug, dig

NODES = {'h1': ('127.0.1.1', {'rack': 'a=b c', 'rfc1035-x': 'raw'}), 'h2': ('::2', {'k': 'v'}), 'h3': ('host.example.com', {}),
         'a.b': ('127.0.1.4', {})}
INSTANCES: list[tuple[str, str, dict[str, Any]]] = [
    ('h1', 'passing', {'Service': 'web', 'Port': 80, 'Tags': ['a.b', 'V1'], 'Weights': {'Passing': 9, 'Warning': 2}}),
    ('h1', 'warning', {'Service': 'web', 'Port': 81, 'Weights': {'Passing': 9, 'Warning': 2}}),
    ('h2', 'passing', {'Service': 'Web', 'Port': 82, 'Address': '127.0.2.2', 'Tags': ['v2']}),
    ('h2', 'critical', {'Service': 'web', 'Port': 83, 'Address': '127.0.2.3', 'Tags': ['v3']}),
    ('h2', 'passing', {'Service': 'six', 'Port': 84}),
    ('h1', 'passing', {'Service': 'six', 'Port': 85, 'Address': '::5'}),
    ('h3', 'passing', {'Service': 'ext', 'Port': 86}),
    ('h2', 'passing', {'Service': 'alias', 'Port': 87, 'Address': 'a.b.node.consul'}),
    ('a.b', 'critical', {'Service': 'down', 'Port': 88})]
QUERIES = [{'Name': 'q', 'Service': {'Service': 'web', 'Tags': ['!v1']}, 'DNS': {'TTL': '7s'}},
           {'Name': 'good', 'Service': {'Service': 'web', 'OnlyPassing': True}},
           {'Name': 'any-', 'Template': {'Type': 'name_prefix_match'}, 'Service': {'Service': '${name.suffix}'}}]
NAMES = [*(f'{name}.service' for name in ('web', 'WEB', 'v1.web', 'a.b.web', 'v2.web', 'v3.web', 'no.web', 'six', 'ext', 'alias',
                                          'down', 'none', '_web._tcp', '_web._v1', '_none._tcp')),
         *(f'{name}.node' for name in ('h1', 'H2', 'h3', 'a.b', 'none')),
         *(f'{name}.query' for name in ('q', 'good', 'any-six', 'any-none', 'none')), 'web.connect', 'web.other']


def fill(agent: Agent) -> None:
    for node, status, service in INSTANCES:
        instance = str(service['Port'])
        agent.call('PUT', 'catalog/register', {
            'Node': node, 'Address': NODES[node][0], 'NodeMeta': NODES[node][1], 'Service': {'ID': instance, **service},
            'Check': {'CheckID': instance, 'Name': 'c', 'Status': status, 'ServiceID': instance}})
    for query in QUERIES:
        agent.call('POST', 'query', query)
    wait_for('the last query', lambda: dig(agent.dns, 'any-web.query.consul').answer)


def plain(port: int, words: list[str]) -> Dug:
    """Without the differences that docs/guide/discovery.md lists: other types, repeats, and the rest of an empty answer."""
    dug = dig(port, *words)
    if words[1] in ('AAAA', 'MX'):
        dug.answer = [record for record in dug.answer if record.split()[2] != 'A']
    if not dug.answer:
        return Dug(dug.status, [], [], [], [])
    return dataclasses.replace(dug, authority=[], additional=sorted(set(dug.additional)))


def dns(folder: str) -> None:
    questions = [[f'{name}{place}.consul', kind]
                 for name, place, kind in itertools.product(NAMES, ('', '.dc1'), ('A', 'AAAA', 'SRV', 'ANY', 'MX'))
                 if name != 'none.node' or kind not in ('SRV', 'MX')]  # for these types Consul denies no node
    questions += [[f'{node}.node.consul', 'TXT'] for node in ('h1', 'h2', 'a.b')]
    questions += [['-x', address] for address in ('127.0.1.1', '::2', '127.0.2.2', '::5', '127.0.9.9')]
    questions += [words.split() for words in ('7f000202.addr.dc1.consul A', f'{5:032}.addr.consul AAAA', '_web._tcp.consul SRV',
                                              'web.service.dc2.consul A', 'example.com A', 'web.service.a.b.consul A')]
    with consul_servers(folder, 1) as (theirs,), Agents(folder) as (ours, *_):
        for agent in (theirs, ours):
            fill(agent)
        answers = [(words, plain(theirs.dns, words), plain(ours.dns, words)) for words in questions]
    differing = [f'{words}\n  Consul:  {a}\n  Quorate: {b}' for words, a, b in answers if a != b]
    assert not differing, f'{len(differing)} of {len(answers)} answers differ:\n' + '\n'.join(differing)
    print(f'        {len(answers)} answers are the same; {sum(bool(a.answer) for _, a, _ in answers)} have records')


FILES = {'web.hcl': '''
service {
  name = "web"   # the shop
  id = "web-1"
  port = 0x50
  tags = ["v1", "caf\\u00e9",]
  meta {
    Team_Name = "x"
    note = <<-END
    two
      lines
    END
  }
  enable_tag_override = true
  tagged_addresses { wan { address = "127.0.0.9", port = 81 } }
  weights { passing = 3, warning = 2 }
  check { ttl = "1h", notes = "alone" }
  checks = [{ ttl = "1h", name = "first", status = "passing" }, { id = "own", ttl = "2h" }]
}
''', 'db.json': '''{"services": [{"Name": "db", "Address": "127.0.0.8", "Port": 5432, "Check": {"TTL": "1h", "Status": "warning"}},
                                 {"name": "cache", "enable_tag_override": true}]}'''}


def files(folder: str) -> None:
    def known(agent: Agent) -> object:
        service_fields = ('Service', 'Tags', 'Address', 'Port', 'Weights', 'EnableTagOverride')
        return ({key: ([each[f] for f in service_fields], each['Meta'] or {}, each.get('TaggedAddresses', {}).get('wan'))
                 for key, each in agent.call('GET', 'agent/services').items()},
                {key: [each[f] for f in ('Name', 'Status', 'Notes', 'ServiceID')]
                 for key, each in agent.call('GET', 'agent/checks').items()})
    os.mkdir(directory := os.path.join(folder, 'consul.d'))
    for name, text in FILES.items():
        with open(os.path.join(directory, name), 'w', encoding='utf-8') as file:
            file.write(text)
    with consul_servers(folder, 1, '-config-dir', directory) as (theirs,), Agents(folder) as (ours, *_):
        subprocess.run([QUORATE, 'service', 'register', '--endpoints', ours.http, directory], check=True, stdout=subprocess.DEVNULL)
        assert known(ours) == known(theirs), f'\nConsul:  {known(theirs)}\nQuorate: {known(ours)}'
