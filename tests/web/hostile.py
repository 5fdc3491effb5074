#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""What people and programs wrote stays text in the page, and a page runs and loads nothing that is not its own."""
import http.server
import os
import sqlite3
import sys
import tempfile
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from browser import Page, TOP, finish, gossipnet, has, same  # noqa: E402

TEXTS = ["<script>window.bad = 1</script>", "<img src=x onerror='window.bad = 1'>", "\"'><svg onload=window.bad=1>", "=1+1",
         "a\x07b\x1b[31m", "abc\u202edef", "&lt;b&gt;", "@SCRIPT@ ${window.bad = 1}"]


def shown(text):
    """Control characters, and those that turn text around, are visible."""
    return "".join(chr(0x2400 + ord(c)) if c < " " else f"<U+{ord(c):04X}>" if c == "\u202e" else c for c in text)


def write(folder):
    """A run whose nodes, events and programs have such names and words."""
    gossipnet("sim", "-q", f"{TOP}/topo/quickstart.yaml", "-o", folder)
    with sqlite3.connect(f"{folder}/run.db") as db:
        for i, text in enumerate(TEXTS, 1):
            db.execute("UPDATE node SET name = ? WHERE id = ?", (text, i))
            db.execute("INSERT INTO output VALUES(?, 1, 'stdout', ?)", (i, text))
            db.execute("INSERT INTO command VALUES(?1, ?1, 1, NULL, 2, ?2, ?2, 1, 'failed', ?2, 1, ?2)", (i, text))
            db.execute("INSERT INTO action VALUES(1500000000, 'pause', ?, '')", (text,))
        db.execute("UPDATE event SET label = ?", (TEXTS[0] + " goes on" * 50,))
        db.execute("UPDATE meta SET value = ? WHERE key = 'name'", (TEXTS[1],))
    with open(f"{folder}/topology.yaml", "a", encoding="utf-8") as f:
        f.write(f"# {TEXTS[0]}\n")
    gossipnet("report", folder)


def loads_nothing(page):
    """A server of our own waits for a request that must not come."""
    asked = []

    class Server(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.path)

    with http.server.HTTPServer(("127.0.0.1", 0), Server) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        page.execute_async_script("""
            const [port, done] = arguments, image = new Image(), script = document.createElement("script");
            script.textContent = "window.bad = 2";
            document.body.append(script);
            image.onload = image.onerror = () => done();
            image.src = `http://127.0.0.1:${port}/`;
        """, server.server_port)
        server.shutdown()
    same("a picture from elsewhere is not asked for", asked, [])
    same("another script does not run", page.execute_script("return window.bad || 0"), 0)


with tempfile.TemporaryDirectory() as work:
    write(f"{work}/run")
    with Page(f"file://{work}/run/report.html") as shown_page:
        same("names of nodes are text", shown_page.texts("#nodes td:first-child")[:len(TEXTS)], [shown(t) for t in TEXTS])
        same("lines of programs too", shown_page.texts("#nodes td:last-child")[:len(TEXTS)], [shown(t) for t in TEXTS])
        same("the run's name", shown_page.one("h1").text, TEXTS[1])
        has("labels of events", "".join(shown_page.texts("#coverage .legend")), TEXTS[0])
        has("the topology", shown_page.one("#topology pre").text, TEXTS[0])
        same("a text that turns around turns nothing else", shown_page.execute_script(
            "return [...document.querySelectorAll('#nodes td')].every(td => td.querySelector('bdi'))"), True)
        same("a long one makes nothing wider than the page", shown_page.execute_script(
            "const e = document.documentElement; return e.scrollWidth - e.clientWidth"), 0)
        shown_page.all("#nodes td button")[0].click()
        same("details of a node", shown_page.one("dialog h2").text, TEXTS[0])
        shown_page.check_quiet("hostile names")
        loads_nothing(shown_page)
finish()
