#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The timeline of a running service follows its requests, states and faults. A killed run has a report."""
import os
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from browser import GN, Keys, Page, finish, gossipnet, has, same  # noqa: E402

TOPOLOGY = """
duration: 10m
nodes:
  - name: web
    command: echo now serving; exec /usr/bin/python3 -m http.server -d /tmp 80 2>/dev/null
    ready: {port: 80, timeout: 60s}
    state: {output: 'now (serving)'}
  - {name: user}
links: [{between: [web, user], delay: 2ms}]
clients: [{name: get, node: user, target: web, rate: 20, timeout: 30s, http: "http://$TARGET/"}]
"""


def counted(page):
    """Select the whole run, and return the numbers of its failed requests and of all its requests."""
    page.one(".plot").send_keys(Keys.HOME, Keys.SHIFT, Keys.END)
    found = re.search(r"([\d,]+) of ([\d,]+)", "".join(page.texts("#selection .requests")))
    return [int(n.replace(",", "")) for n in found.groups()] if found else [0, 0]


def watch(page, directory):
    page.until(lambda: page.all(".panel.client") and counted(page)[1] > 10, 60)
    gossipnet("fault", "watched", "kill", "web", cwd=directory)
    page.until(lambda: page.texts(".faults .title") and counted(page)[0] > 5, 60)
    same("a fault appears while it lasts", page.texts(".faults .title"), ["kill web"])
    has("with the cause of the errors", "".join(page.texts("#selection tbody")), "refused")
    page.until(lambda: counted(page) and "state → unknown (stopped)" in page.texts(".log .state bdi"), 60)
    has("and the program's output", page.texts(".log .output bdi"), "now serving")
    page.until(lambda: "Memory" in page.texts(".panel h3"), 60)
    page.check_quiet("a running service")


if os.geteuid() and subprocess.call(["unshare", "-rn", "true"]) and not shutil.which("linux.uml"):
    print("skipped: needs root, user namespaces or the package user-mode-linux")
    sys.exit(77)
with tempfile.TemporaryDirectory() as work, Page("about:blank") as shown:
    os.chmod(work, 0o755)
    with open(f"{work}/watched.yaml", "w", encoding="utf-8") as f:
        f.write(TOPOLOGY)
    with subprocess.Popen([GN, "run", "-q", *sys.argv[1:], "watched.yaml", "-o", "run"], cwd=work) as run:
        try:
            shown.until(lambda: re.search(r"(?m)^watched .* running ", gossipnet("ls", cwd=work)), 90)
            with subprocess.Popen([GN, "view", "--no-open", "watched"], cwd=work, stdout=subprocess.PIPE,
                                  text=True) as view:
                try:
                    shown.get(view.stdout.readline().strip())
                    watch(shown, work)
                    run.kill()
                    shown.until(lambda: not shown.texts("#headline .live"), 60)
                    polled = counted(shown)
                finally:
                    view.terminate()
        finally:
            run.kill()
    gossipnet("report", f"{work}/run")
    shown.get(f"file://{work}/run/report.html")
    has("a killed run says so", shown.one("#headline .verdict").text, "The run was killed")
    has("and has its outage", shown.one("#headline").text, 'saw an outage of at least')
    same("and its fault", shown.texts("#impact td button"), ["kill web"])
    stored = list(sqlite3.connect(f"{work}/run/run.db").execute(
        "SELECT sum(outcome <> 'ok'), count(*) FROM request WHERE outcome <> 'unfinished'").fetchone())
    same("its timeline has every request", counted(shown), stored)
    # The database may have received its last rows after the last poll.
    same("no poll counted a request twice, and none skipped a successful one",
         (polled[0] <= stored[0], polled[1] - polled[0]), (True, stored[1] - stored[0]))
finish()
