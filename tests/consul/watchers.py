"""Programs that follow the catalog. Each is started at one agent, and tells the ports of the service `web` as it sees them."""
import json
import os
import re
import subprocess
from collections.abc import Callable
from pathlib import Path

from cluster import free_port
from consul_cluster import Agent
from members import Site

Sight = Callable[[], set[int]]


def ports_in(text: str) -> set[int]:
    return {int(port) for port in re.findall(r'127\.0\.0\.1:(\d+)', text)}


def start(site: Site, *command: str | Path) -> None:
    site.spawn(*command, cwd=site.folder, stderr=subprocess.STDOUT,
               stdout=site.enter_context((site.folder / 'client.out').open('w')))


def prometheus(site: Site, address: str) -> Sight:
    """It drops what it finds, so that it scrapes nothing."""
    own = Agent(free_port())
    (site.folder / 'prometheus.yml').write_text(json.dumps({'scrape_configs': [{
        'job_name': 'web', 'consul_sd_configs': [{'server': address, 'services': ['web'], 'refresh_interval': '1s'}],
        'relabel_configs': [{'action': 'drop', 'source_labels': ['__address__'], 'regex': '.*'}]}]}))
    start(site, 'prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=data', f'--web.listen-address=127.0.0.1:{own.port}')
    return lambda: ports_in(' '.join(target['discoveredLabels']['__address__']
                                     for target in own.get('/api/v1/targets')['data']['droppedTargets']))


def traefik(site: Site, address: str) -> Sight:
    own = Agent(free_port())
    start(site, 'traefik', '--global.checknewversion=false', '--global.sendanonymoususage=false', '--api.insecure',
          f'--entrypoints.traefik.address=127.0.0.1:{own.port}', f'--entrypoints.web.address=127.0.0.1:{free_port()}',
          f'--providers.consulcatalog.endpoint.address={address}', '--providers.consulcatalog.watch',
          '--providers.consulcatalog.refreshinterval=1h')
    return lambda: ports_in(json.dumps(own.get('/api/http/services/web@consulcatalog')))


def consul_template(site: Site, address: str, folder: Path) -> Sight:
    subprocess.run(['go', 'install', 'github.com/hashicorp/consul-template@v0.41.1'], env=os.environ | {'GOBIN': str(folder)}, check=True)
    (site.folder / 'in').write_text('{{ datacenters }} {{ range services }}{{ .Name }} {{ end }}{{ range nodes }}{{ .Node }} {{ end }}'
                                    '{{ with node }}{{ .Node.Node }}{{ end }} {{ keyOrDefault "none" "-" }} {{ range tree "t" }}{{ end }}'
                                    '{{ range service "web" }} {{ .Address }}:{{ .Port }}{{ end }}')
    start(site, folder / 'consul-template', '-consul-addr', address, '-template', 'in:out')
    return lambda: ports_in((site.folder / 'out').read_text())
