#!/usr/bin/env python3
"""Runs alerts_test.yml with promtool: as it is, and with the target labels of Kubernetes.

There, all applications are in one job, and each target has a label `node`. Prometheus's Helm chart
lets a metric keep its own `node`; without honor_labels, that becomes `exported_node`.
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
RULES = HERE.parent.parent / "docs/monitoring/alerts.yml"


def in_kubernetes(tests: str, application_label: str, honors_labels: bool) -> str:
    def relabel(series: re.Match[str]) -> str:
        labels = dict(re.findall(r'(\w+)="([^"]*)"', series[2]))
        labels[application_label] = labels["job"]
        labels |= {"job": "kubernetes-pods", "namespace": "prod", "pod": labels["instance"]}
        if "node" in labels and not honors_labels:
            labels["exported_node"] = labels.pop("node")
        labels.setdefault("node", "worker-of-" + labels["instance"])
        return series[1] + "{" + ",".join(f'{k}="{v}"' for k, v in labels.items()) + "}"

    return re.sub(r"(series: '\w+)\{(.*?)\}", relabel, tests)


def check_silencing(scratch: str) -> None:
    """The command of docs/your-redis.md must silence the warning restart_guard, and no other."""
    page = (RULES.parents[1] / "your-redis.md").read_text(encoding="utf-8")
    shutil.copy(RULES, scratch)
    subprocess.run(re.findall(r"(?m)^    (sed .*)", page), shell=True, cwd=scratch, check=True)
    series = [{"series": f'redlock_node_warning{{node="n1",code="{code}"}}', "values": "1x9"}
              for code in ("restart_guard", "stamp")]
    firing = {"expr": 'count by (code) (ALERTS{alertstate="firing"})', "eval_time": "5m",
              "exp_samples": [{"labels": '{code="stamp"}', "value": 1}]}
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [firing]}
    Path(scratch, "silenced").write_text(json.dumps({"rule_files": [RULES.name], "tests": [test]}))
    subprocess.run(["promtool", "test", "rules", "silenced"], cwd=scratch, check=True)


def main() -> None:
    tests = (HERE / "alerts_test.yml").read_text(encoding="utf-8")
    tests = re.sub(r"rule_files: .*", f"rule_files: ['{RULES}']", tests)
    for alert in re.findall(r"alert: (\w+)", RULES.read_text(encoding="utf-8")):
        if f"labels: '{{alertname=\"{alert}\"" not in tests:
            sys.exit(f"alerts_test.py: no test makes {alert} fire")
    variants = {
        "plain": tests,
        "helm_pods": in_kubernetes(tests, "app_kubernetes_io_name", honors_labels=True),
        "helm_old_pods": in_kubernetes(tests, "app", honors_labels=True),
        "service_monitor": in_kubernetes(tests, "service", honors_labels=False),
    }
    with tempfile.TemporaryDirectory() as scratch:
        check_silencing(scratch)
        for name, text in variants.items():
            Path(scratch, name).write_text(text, encoding="utf-8")
        sys.exit(subprocess.call(["promtool", "test", "rules", *variants], cwd=scratch))


main()
