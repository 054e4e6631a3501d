#!/usr/bin/env python3
"""What the Helm chart renders for the values that Helm's users expect. It needs helm, and no cluster."""
import os
import shutil
import subprocess
import sys

from cluster import ROOT, run

CHART = os.path.join(ROOT, 'deploy', 'helm', 'quorate')


def template(*values: str) -> subprocess.CompletedProcess[str]:
    words = ['helm', 'template', 'shop', CHART, *(word for value in values for word in ('--set', value))]
    return subprocess.run(words, capture_output=True, text=True, timeout=120, env={**os.environ, 'KUBECONFIG': os.devnull})


def rendered(*values: str) -> str:
    done = template(*values)
    assert done.returncode == 0, done.stderr
    return done.stdout


def global_values_reach_pods_and_claims() -> None:
    text = rendered('backup.enabled=true', 'global.storageClass=fast', 'global.imageRegistry=mirror.example',
                    'image=registry.example:5000/team/quorate:1', 'global.imagePullSecrets={one}', 'imagePullSecrets[0].name=two')
    assert text.count('storageClassName: "fast"') == 2
    assert text.count('image: "mirror.example/team/quorate:1"') == text.count('- name: one') == text.count('- name: two') == 3
    assert 'storageClassName: "own"' in rendered('global.storageClass=fast', 'storage.className=own')
    assert 'storageClassName: ""' in rendered('global.defaultStorageClass=-')


def names_labels_and_placement() -> None:
    assert 'kind:' not in rendered('enabled=false', 'backup.enabled=true', 'users.enabled=true')
    assert 'name: shop-kv-client' in rendered('nameOverride=kv')
    text = rendered('fullnameOverride=kv', 'podLabels.team=a', 'podAntiAffinityPreset=hard', 'networkPolicy.enabled=true',
                    'networkPolicy.clients[0].podSelector.matchLabels.role=till', 'keyspaces.more.port=2400')
    assert 'shop' not in text and 'labels: {app: kv, "team": "a"}' in text
    assert 'requiredDuringScheduling' in text and 'preferredDuringScheduling' not in text
    policy = next(part for part in text.split('\n---') if 'kind: NetworkPolicy' in part)
    assert '{port: 2400}' in policy and 'role: till' in policy and '2380' not in policy
    assert template('podLabels.app=other').returncode != 0


def a_keyspace_without_a_login_is_exposed_only_when_named() -> None:
    outside = ('service.type=LoadBalancer', 'keyspaces.cache.model=redis', 'keyspaces.cache.port=6379')
    assert 'without a login: default, cache' in template(*outside).stderr
    assert 'without a login: cache' in template(*outside, 'users.enabled=true').stderr
    rendered(*outside, 'users.enabled=true', 'keyspaces.cache.settings.redis.password_file=/etc/quorate/files/p')
    rendered(*outside, 'service.exposeWithoutLogin={default,cache}')


if __name__ == '__main__':
    if not shutil.which('helm'):
        print('helm is not installed: the chart is not tested')
        sys.exit(run([]))
    sys.exit(run([global_values_reach_pods_and_claims, names_labels_and_placement,
                  a_keyspace_without_a_login_is_exposed_only_when_named]))
