"""The Python application of exporters_test.py, with the paths of app.c.

It exports its metrics with the manual's code: in gunicorn, or as `app.py PORT METRICS_PORT`.
"""

import os
import re
import sys
import time
from pathlib import Path
from wsgiref.simple_server import WSGIRequestHandler, make_server
from wsgiref.types import StartResponse, WSGIEnvironment

MANUAL = Path(__file__).resolve().parents[2] / "docs/monitoring.md"
SINGLE, FORKED, _ = re.findall(r"```python\n(.*?)```", MANUAL.read_text(encoding="utf-8"), re.S)
made = {}
if __name__ == "__main__":
    exec(SINGLE.replace("(9464)", f"({sys.argv[2]}, '127.0.0.1')"), made)
else:
    exec(FORKED, made)


def application(request: WSGIEnvironment, start: StartResponse) -> list[bytes]:
    if request["PATH_INFO"] == "/metrics":
        return made["metrics_app"](request, start)
    if request["PATH_INFO"] == "/lose":
        lease = made["locks"].lock("python", ttl=2, renew_every=0).acquire()
        while lease.held:
            time.sleep(0.1)
    else:
        made["locks"].lock("python").acquire().release()
    start("200 OK", [])
    return [str(os.getpid()).encode()]


if __name__ == "__main__":
    WSGIRequestHandler.log_request = lambda *_: None
    make_server("127.0.0.1", int(sys.argv[1]), application).serve_forever()
