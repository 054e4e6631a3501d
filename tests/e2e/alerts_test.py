#!/usr/bin/env python3
"""What deploy/ asks of metrics, a running node has; where promtool is installed, it tests the rules."""
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request

from cluster import ROOT, Server, run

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


def every_metric_is_there():
    folder = tempfile.mkdtemp(prefix='alerts-')
    try:
        with Server(folder, 'a') as node:
            with urllib.request.urlopen(f'http://127.0.0.1:{node.client}/metrics', timeout=30) as page:
                there = set(re.findall(r'^# TYPE (\S+)', page.read().decode(), re.M))
    finally:
        shutil.rmtree(folder)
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
    if not shutil.which('promtool'):
        return print('promtool is not installed (package prometheus): the rules are not tested')
    for words in (['check', 'rules', RULES], ['test', 'rules', RULES.replace('.yml', '_test.yml')]):
        subprocess.run(['promtool', *words], check=True, timeout=60)


if __name__ == '__main__':
    sys.exit(run([every_metric_is_there, each_alert_has_its_page, the_rules_do_what_they_say]))
