#!/usr/bin/env python3
"""What deploy/ asks of metrics, a running node has; where promtool is installed, it tests the rules."""
import functools
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import urllib.request

from cluster import ROOT, STEADY, run
from members import Site, started

os.environ['PATH'] += os.pathsep + os.path.join(ROOT, 'build/debian/usr/bin')  # tools/install-dependencies --checks

DEPLOY = os.path.join(ROOT, 'deploy')
RULES = os.path.join(DEPLOY, 'prometheus', 'quorate.rules.yml')
METRIC = re.compile(r'\b(?:etcd|quorate|grpc|process)_[a-z_]+\b(?!=|"|!)')


def text_of(path):
    with open(path, encoding='utf-8') as file:
        return file.read()


def expressions():
    for rule in re.findall(r'^ +expr: (.*(?:\n {10,}.*)*)', text_of(RULES), re.M):
        yield rule
    for path in glob.glob(os.path.join(DEPLOY, 'grafana', '*.json')):
        for panel in json.loads(text_of(path))['panels']:
            yield from (target['expr'] for target in panel['targets'])


@functools.cache
def scraped() -> str:
    """The metrics of a node with a peer, after a call and a watch."""
    with Site() as site:
        member = started(site.members('n', 2, flags=STEADY))[0]
        member.verb('put', 'k', 'v')
        member.post('watch', {'create_request': {'key': 'AA=='}})
        with urllib.request.urlopen(f'http://{member.client}/metrics', timeout=30) as page:
            return str(page.read().decode())


def every_label_is_there() -> None:
    of_prometheus, checked = {'job', 'instance'}, set()
    # A code other than OK gets its series only when a call has ended with it.
    codes = re.findall(r'"(\w+)"', text_of(os.path.join(ROOT, 'src', 'api', 'http', 'code.h')))
    for expression in expressions():
        grouped = set(re.findall(r'\w+', ' '.join(re.findall(r'by \(([^)]*)\)', expression))))
        for name, selector in re.findall(rf'({METRIC.pattern})(\{{[^}}]*\}})?', re.sub(r'by \([^)]*\)', ' ', expression)):
            series = re.findall(rf'^{name}[{{ ].*', scraped(), re.M)
            assert series, f'{name} has no sample'
            there = set(re.findall(r'(\w+)="([^"]*)"', ' '.join(series)))
            if ('grpc_code', 'OK') in there:
                there |= {('grpc_code', code) for code in codes}
            asked = dict.fromkeys(grouped, '.*') | dict(re.findall(r'(\w+)[=!~]+"([^"]*)"', selector))
            for label in asked.keys() - of_prometheus:
                checked.add(label)
                for pattern in asked[label].split('|'):
                    assert any(key == label and re.fullmatch(pattern, value) for key, value in there), (name, label, pattern)
    assert 'grpc_code' in checked


def every_metric_is_there():
    there = set(re.findall(r'^# TYPE (\S+)', scraped(), re.M))
    asked = {re.sub(r'_bucket$', '', name) for expression in expressions()
             for name in METRIC.findall(re.sub(r'\{[^}]*\}|by \([^)]*\)', ' ', expression))}
    assert len(asked) > 25 and not asked - there, asked - there
    documented = set(METRIC.findall(text_of(os.path.join(ROOT, 'docs', 'guide', 'metrics.md'))))
    assert asked <= documented <= there, f'run tools/metrics: {(asked - documented) | (documented - there)}'


def each_alert_has_its_page():
    page = text_of(os.path.join(ROOT, 'docs', 'guide', 'alerts.md'))
    headings = {line[3:].lower().replace(' ', '-') for line in page.splitlines() if line.startswith('## ')}
    asked = re.findall(r'runbook: docs/guide/alerts\.md#(\S+)', text_of(RULES))
    assert len(asked) == text_of(RULES).count('- alert:') and set(asked) <= headings, set(asked) - headings


def the_rules_do_what_they_say():
    fired = re.findall(r'alertname: (\w+)\s+exp_alerts:', text_of(RULES.replace('.yml', '_test.yml')))
    assert set(fired) == set(re.findall(r'- alert: (\w+)', text_of(RULES))), 'each alert needs a case in which it fires'
    if not shutil.which('promtool'):
        return print('promtool is not installed (package prometheus): the rules are not tested')
    for words in (['check', 'rules', RULES], ['test', 'rules', RULES.replace('.yml', '_test.yml')]):
        subprocess.run(['promtool', *words], check=True, timeout=60)


if __name__ == '__main__':
    sys.exit(run([every_metric_is_there, every_label_is_there, each_alert_has_its_page, the_rules_do_what_they_say]))
