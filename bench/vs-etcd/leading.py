"""Where the benchmarks of this folder send their load."""

import json
import urllib.request


def leader(endpoints: list[str]) -> str:
    for endpoint in endpoints:
        request = urllib.request.Request("http://%s/v3/maintenance/status" % endpoint, b"{}")
        with urllib.request.urlopen(request, timeout=5) as answer:
            status = json.load(answer)
        if status.get("leader") == status["header"]["member_id"]:
            return endpoint
    raise SystemExit("none of %s leads" % ", ".join(endpoints))
