#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The report of a service: its table of faults, timeline, selection, map and traffic matrix."""
import json
import math
import os
import re
import sqlite3
import sys
import tempfile

from selenium.webdriver import ActionChains
from selenium.webdriver.support.select import Select

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import service_fixture  # noqa: E402
from browser import Keys, Page, finish, gossipnet, has, same  # noqa: E402
from service_fixture import MS, S  # noqa: E402

HOSTILE = "<img src=x onerror='window.bad = 1'></script>\x1b\u202e" + "w" * 300


def change(run, *statements):
    with sqlite3.connect(f"{run}/run.db") as db:
        for statement in statements:
            db.execute(statement, (HOSTILE,) if "?1" in statement else ())
    db.close()
    gossipnet("report", run)


def query(run, statement, *values):
    return sqlite3.connect(f"{run}/run.db").execute(statement, values).fetchall()


def show(page, run):
    page.get(f"file://{run}/report.html")
    page.until(lambda: page.all(".panel.client"))


def rows(page, table):
    return page.execute_script("return [...document.querySelectorAll(arguments[0] + ' tbody tr')]"
                               ".map(row => [...row.children].map(cell => cell.textContent))", table)


def move_to(page, actions, panel, seconds):
    """Add a move of the pointer to a time, whose place follows from the faults at 15 s and 30 s."""
    picture = page.one(f".panel.{panel} svg")
    page.execute_script("arguments[0].scrollIntoView({block: 'center'})", picture)
    first, second = map(float, re.findall(r"M([\d.]+)", page.one(".panel .edge").get_attribute("d"))[:2])
    x = first + (seconds - 15) / 15 * (second - first)
    return actions.move_to_element_with_offset(picture, round(x - picture.size["width"] / 2), 0)


def tooltip(page, panel, seconds):
    move_to(page, ActionChains(page, 0), panel, seconds).perform()
    return dict(zip(page.texts(".tooltip dt"), page.texts(".tooltip dd")))


def answer(page):
    same("lost writes come first, as an alarm", page.one("#headline .verdict.invalid").text,
         "3 of 483 acknowledged writes were lost.")
    has("the headline names the longest outage and its fault", page.one("#headline").text,
        's after "kill db1 (leader)", the longest of 2.')
    has("and counts the failed requests", page.one("#headline").text, "17 of 500 requests failed.")
    kill, partition = rows(page, "#impact")[:2]
    same("the table has the fault, its client and its errors", kill[:3] + kill[4:5],
         ["15.000 s", "kill db1 (leader), 8 s", "write", "14"])
    same("the outage is right within one interval", abs(float(kill[3].split()[0]) - 1.4) <= 0.1, True)
    same("a harmless fault has no outage", partition[3:5], ["0", "0"])
    same("an outage without a fault is listed", [row[3] for row in rows(page, "#unexplained")], ["3"])
    same("so are two leaders", [row[2:] for row in rows(page, "#leaders")],
         [["2 leaders", "1.000 s", "db2, db4"]])
    same("and the lost writes", page.one("#durability").text,
         "Acknowledged writes lost: 3 of 483, sent from 30.100 s to 30.900 s")
    same("no section about gossip appears", page.texts("section:not([hidden]) h2"),
         ["Effect on the service", "Timeline", "Network map", "Traffic", "Nodes",
          "Links: configured and measured", "Topology file"])


def panels(page):
    same("the panels share one axis", page.texts(".panel h3"),
         ["Client write: latency", "State", "CPU (100 % is one core)", "Memory", "Network: sent",
          "Network: received"])
    same("the tooltip counts errors by outcome", tooltip(page, "client", 15.7).get("failed: refused"), "2")
    has("and names the fault", page.one(".tooltip").text, "kill db1 (leader)")
    states = tooltip(page, "states", 20)
    same("it lists the states", [states[f"db{n}"] for n in (1, 2, 3)], ["unknown", "leader", "follower"])
    same("two leaders are marked", tooltip(page, "states", 31.5).get("2 leaders for 1.000 s"), "db2, db4")
    same("CPU time becomes a rate", tooltip(page, "resources", 20.5)["db2"], "12 %")
    page.one("#timeline > .controls input").send_keys("db2 db4")
    same("the filter leaves the named nodes", page.texts(".states .margin"), ["leaders", "db2", "db4"])
    page.one("#timeline > .controls input").send_keys(Keys.ESCAPE)


def selected(page, run):
    drag = move_to(page, ActionChains(page, 0), "client", 14.5).click_and_hold()
    move_to(page, drag, "client", 17.1).release().perform()
    begin, end = (float(t) * S for t in re.findall(r"[\d.]+", page.one("#selection h3").text))
    same("dragging selects a period", [round(begin / S - 14.5), round(end / S - 17.1)], [0, 0])
    wanted = query(run, "SELECT name, line FROM output JOIN node ON id = node"
                   " WHERE t_ns BETWEEN ? AND ? ORDER BY t_ns", begin, end)
    lines = page.texts(".log .output bdi")
    same("the output of all nodes is merged in time order", list(zip(lines[::2], lines[1::2])), wanted)
    same("the failed requests have their cause", rows(page, "#selection"),
         [["15.000 s to 16.300 s", "14", "write", "db1", "refused: connection refused"]])
    page.button("Zoom to selection").click()
    same("zooming leaves only the faults of that time", page.texts(".faults .title"), ["kill db1 (leader)"])
    page.one(".plot").send_keys("0", Keys.ESCAPE)
    same("Escape clears the selection", page.one("#selection").is_displayed(), False)
    page.one(".plot").send_keys(Keys.HOME, Keys.PAGE_DOWN, Keys.SHIFT, Keys.PAGE_DOWN, Keys.ARROW_LEFT)
    same("the keyboard selects too", page.one("#selection h3").text, "5.000 s to 9.500 s")
    same("a timeout has no detail", [row[1:] for row in rows(page, "#selection")],
         [["3", "write", "db1", "timeout"]])


# Record what the map draws: its texts, its dashed lines and its arrowheads.
RECORD = """const context = document.querySelector("#map canvas").getContext("2d");
    const record = (name, note) => {
        context[name] = (...args) => {
            note(...args);
            CanvasRenderingContext2D.prototype[name].apply(context, args);
        };
    };
    record("clearRect", () => { window.drawn = {texts: [], dashed: 0, arrows: 0}; });
    record("fillText", text => drawn.texts.push(text));
    record("stroke", () => { drawn.dashed += context.getLineDash().length > 0; });
    record("fill", path => { drawn.arrows += !!path; });"""


def map_at(page, fault):
    page.execute_script(RECORD)
    page.execute_script("arguments[0].click()", page.all("#impact td button")[fault])
    return page.execute_script("return drawn")


def mapped(page):
    drawn = map_at(page, 1)
    same("the map shows the delays", {t for t in drawn["texts"] if "ms" in t}, {"20 ms", "40 ms", "80 ms"})
    same("and a cut between each two hosts of different parts", drawn["dashed"], 2 * 4)
    same("which it lists", page.texts("#map .active bdi")[:3],
         ["partition db2, db3", "db2, db3", "the rest: db1, db4, db5, client"])
    same("a changed delay replaces the configured one",
         {"150 ms", "40 ms"} & set(map_at(page, 2)["texts"]), {"150 ms"})
    drawn = map_at(page, 3)
    same("later only one link is down", (drawn["dashed"], "down" in drawn["texts"]), (1, True))


def matrix(page):
    def cells():
        return page.texts(".matrix .ink")

    unit, service, period = map(Select, page.all("#traffic select"))
    service.select_by_visible_text("http (tcp 2379)")
    same("the matrix shows one service", sorted(cells()), ["60 kB", "64 kB", "76 kB"])
    unit.select_by_visible_text("groups")
    same("between groups", cells(), ["200 kB"])
    period.select_by_value("selection")
    same("and in the selected period, here from 43 s to 45 s", cells(), ["8 kB"])
    page.one(".matrix svg").send_keys(Keys.ARROW_DOWN, Keys.ARROW_DOWN)
    same("keys lead to its cells", page.one(".matrix .reading").text, "client → db: 8 kB in 40 packets")


def distributed(page, run):
    """The odd nodes are on a machine that takes its samples a little later. Then that machine is lost."""
    service_fixture.write(run)
    change(run, "UPDATE node SET machine = 1 + id % 2",
           "INSERT INTO machine VALUES (1, 'm1', 4, 8e9, '6.1'), (2, ?1, 2, 4e9, '6.1')",
           "INSERT INTO machine_stat VALUES (1, 'cpu_own', 0.25), (1, 'clock_error', 2e6)",
           "INSERT INTO tunnel VALUES (1, 2, 2e6, 20e6, 1232, 1000, 3, 0, 0)",
           "UPDATE traffic SET t_ns = t_ns + 300000 WHERE src % 2")
    show(page, run)
    name = HOSTILE.replace("\x1b", "\u241b").replace("\u202e", "<U+202E>")
    page.execute_script("arguments[0].scrollIntoView()", page.one("#machines"))
    same("the machines and tunnels are listed", [row for row in rows(page, "#machines") if row],
         [["m1", "4", "4", "8 GB", "25 %", "2.0 ms", "6.1"], [name, "5", "2", "4 GB", "–", "–", "6.1"],
          ["m1", name, "2.0 ms", "20.0 ms", "1232 B", "1,000", "3", "0"]])
    same("each node has its machine", page.texts("#nodes td:nth-child(2)")[:2], [name, "m1"])
    page.execute_script("arguments[0].click()", page.all("#nodes td button")[1])
    has("also in its details", page.one("dialog .kind").text, "on machine m1")
    page.execute_script("document.querySelector('dialog').close()")
    move_to(page, move_to(page, ActionChains(page, 0), "states", 43.5).click_and_hold(),
            "states", 44.5).release().perform()
    unit, service, period = map(Select, page.all("#traffic select"))
    unit.select_by_visible_text("groups")
    service.select_by_visible_text("udp 7946")
    period.select_by_value("selection")
    same("a period has two samples of the traffic of each machine", page.texts(".matrix .ink"), ["1 kB"])
    change(run, "UPDATE tunnel SET frames = NULL, lost = NULL, late = NULL, lateness_max_ns = NULL",
           "INSERT INTO meta VALUES ('failure', 'machine'), ('failure_reason', ?1)")
    show(page, run)
    same("a lost machine is explained", page.texts("#machines p"),
         [name, "The frames are unknown, because not all machines reported their counters."])
    same("long names make nothing wider than the page", page.execute_script(
        "const e = document.documentElement; return e.scrollWidth - e.clientWidth"), 0)


def other_cuts(page, run):
    change(run, "DELETE FROM fault_node",
           "UPDATE fault SET what = 'cut', title = 'cut db1 | db2, db3, one way' WHERE id = 4",
           "INSERT INTO fault_node(fault, node, side) VALUES (2, 1, 1), (2, 2, 1), (2, 2, 2), (2, 3, 2),"
           " (4, 1, 1), (4, 2, 2), (4, 3, 2)",
           "INSERT INTO action VALUES(43000000000, 'power-off', 'db5', '')",
           "INSERT INTO mark VALUES(1, 1000000000, NULL, 'test_<cut>')")
    show(page, run)
    same("a mark is on the timeline", page.texts("#timeline .faults .title")[-1], "test_<cut>")
    same("a node in two parts is cut from neither", map_at(page, 1)["dashed"], 1)
    same("a one-way cut has arrows", map_at(page, 3)["arrows"], 2)
    same("a node without power is shown as such", page.texts("#nodes td:nth-child(2)")[4], "powered off")


def hostile(page, run):
    change(run, "UPDATE node SET name = ?1 || id, grp = ?1", "UPDATE fault SET title = ?1",
           "UPDATE client SET name = ?1", "UPDATE state_source SET name = ?1",
           "UPDATE request SET detail = ?1 WHERE outcome <> 'ok'", "UPDATE output SET line = ?1",
           "UPDATE state SET name = ?1, value = iif(value = 'leader', value, ?1)",
           "UPDATE lost_write SET value = ?1",
           "UPDATE traffic SET service = ?1", "UPDATE durability SET lost = NULL, reason = ?1")
    show(page, run)
    page.execute_script("arguments[0].click()", page.one("#impact td button"))
    tooltip(page, "states", 20)
    visible = HOSTILE.replace("\x1b", "\u241b").replace("\u202e", "<U+202E>")
    for what, selector in [("titles", "#impact td button"), ("replies", "#selection td:last-child"),
                           ("output", ".log .output"), ("states", ".log .state"),
                           ("values", "#lost-writes td:last-child"), ("reasons", "#durability .error"),
                           ("services", "#traffic tbody th")]:
        has(f"hostile {what} stay text", page.texts(selector)[0], visible)
    has("also in the tooltip", page.one(".tooltip").text, HOSTILE[:30])
    same("nothing of them became an element",
         page.execute_script("return window.bad || document.images.length"), 0)
    for width in (1400, 400):
        page.look(width)
        same(f"they make nothing wider than {width} pixels", page.execute_script(
            "const e = document.documentElement; return e.scrollWidth - e.clientWidth"), 0)
    page.look()


def table_of(data, name):
    return [dict(zip(data[name]["columns"], row)) for row in data[name]["rows"]]


def condensed(page, run):
    """Every table exceeds its limit, but the totals stay exact."""
    service_fixture.write(run, nodes=300, rate=3000)
    change(run, "INSERT INTO resource SELECT node, t_ns + column1, cpu_ns, memory_bytes, sent_bytes,"
           " received_bytes FROM resource, (VALUES (1), (2))",
           "UPDATE request SET detail = rowid WHERE outcome = 'refused'",
           "INSERT INTO traffic(t_ns, src, dst, protocol, packets, bytes)"
           " SELECT 1e9, a.id, b.id, 'icmp', 1, 64 FROM node AS a, node AS b"
           " WHERE a.id <= 210 AND b.id <= 210",
           "INSERT INTO state(node, t_ns, name, value)"
           " SELECT 1, t_ns, 'parity', rowid % 2 FROM request LIMIT 45000")
    show(page, run)
    data = json.loads(page.execute_script("return document.getElementById('data').textContent"))
    for name, column, total in [("latency", "requests", "count(*) FROM request WHERE outcome = 'ok'"),
                                ("failure", "requests", "count(*) FROM request WHERE outcome <> 'ok'"),
                                ("traffic", "bytes", "sum(bytes) FROM traffic")]:
        same(f"the table {name} keeps its total", sum(row[column] for row in table_of(data, name)),
             query(run, f"SELECT {total}")[0][0])
    limits = {"latency": 60000, "resource": 41000, "state": 41000, "traffic": 41000, "output": 46000}
    same("all tables are bounded", [name for name in limits if len(data[name]["rows"]) > limits[name]], [])
    same("a state that seldom changes is complete",
         sum(row["name"] == "state" for row in table_of(data, "state")), 307)
    has("the report says that it omits output", page.one("#headline").text, "of 75,000 lines of output")
    page.one(".plot").send_keys(Keys.HOME, Keys.PAGE_DOWN * 4, Keys.SHIFT, Keys.PAGE_DOWN)
    latencies = query(run, "SELECT latency_ns FROM request WHERE t_ns BETWEEN 20e9 AND 25e9 ORDER BY 1")
    shown = map(float, re.findall(r"([\d.]+) ms", page.one("#selection .requests").text))
    true = [latencies[math.ceil(q * len(latencies)) - 1][0] / MS for q in (0.5, 0.99)]
    same("percentiles are true within 2.5 %",
         [abs(a / b - 1) < 0.025 for a, b in zip(shown, true)], [True] * 2)
    has("a period says that some output is missing", page.one("#selection .note").text, "The report omits")
    seconds = [row["t_ns"] // S for row in table_of(data, "output")]
    same("the output around a fault takes precedence", seconds.count(15) > 3 * seconds.count(3), True)
    same("nodes with the same history share a lane", page.texts(".states .margin")[:5],
         ["leaders", "db1", "db2", "297 nodes", "db4"])
    same("and the leader can be found", tooltip(page, "states", 20)["leader"], "db2")


def operation_widths(page):
    return page.execute_script("return [...document.querySelectorAll('.operation')]"
                               ".map(bar => Math.round(bar.getBBox().width))")


def wrong_data(page, run):
    """db3 is frozen during its partition, and serves 20,000 stale reads. A set loses one value."""
    def value(n):
        return f"gn0002x{n:09}"

    service_fixture.write(run)
    operations = [(1, 29 * S, 29 * S + 2 * MS, 2, "write", "a", "unknown", 0),
                  (1, 29500 * MS, 29502 * MS, 2, "read", "a", "ok", 0),
                  (1, 30100 * MS, 30102 * MS, 1, "write", HOSTILE, "ok", 0),
                  *((1, t, t + MS // 4, 3, "read", "a", "ok", 0)
                    for t in range(31 * S, 39 * S, 4 * MS // 10)),
                  *((2, n * S, n * S + MS, 1, "add", value(n), "ok", 0) for n in range(1, 13)),
                  (2, 51 * S, 51 * S + MS, 1, "read", json.dumps([[value(2), value(12)], value(5)]), "ok", 1)]
    with sqlite3.connect(f"{run}/run.db") as db:
        db.executemany("INSERT INTO operation(client, t_ns, until_ns, target, function, value, outcome,"
                       " final, key) VALUES(?, ?, ?, ?, ?, ?, ?, ?, 0)", operations)
    db.close()
    change(run, "UPDATE client SET history = 'kv', model = 'register'",
           "INSERT INTO client(id, name, node, history, model) VALUES(2, 'bag', 6, ?1, 'set')",
           "INSERT INTO workload VALUES(1, 1, 1, 1, NULL, 0, NULL), (2, 1, 1, 1, NULL, 1, NULL)")
    show(page, run)
    same("the table of faults has the stale reads",
         [row[7:9] for row in rows(page, "#impact") if row[1].startswith("partition")],
         [["20,000 of 20,000", "8.898 s"]])
    has("and counts those without a cause", page.one("#blameless").text, "omits 1 stale read that")
    stale = next(row for row in rows(page, "#consistency") if row[:2] == ["kv", "no stale reads"])
    same("a property has its outcome", stale[2], "violated: 20,000 reads")
    has("and its witness", stale[3], "client read key 0 from db3 at 39.00")
    data = json.loads(page.execute_script("return document.getElementById('data').textContent"))
    reads = [row["reads"] for row in table_of(data, "staleness") if row["history"] == "kv"]
    same("the staleness is condensed, and keeps its total", (len(reads) <= 5000, sum(reads)), (True, 20000))
    has("it is drawn by server", tooltip(page, "staleness ~ .staleness", 35.5)["db3"],
        "stale reads, by up to 5.")
    witnesses = Select(page.one("#witness select"))
    same("the stalest read is shown at first", witnesses.first_selected_option.text[-23:],
         "at 51.000 s, by 50.00 s")
    witnesses.select_by_visible_text("kv: stale read at 39.000 s, by 8.898 s")
    same("a witness has labeled operations", page.texts(".witness .label"),
         ["write key 0 at db2: “a”, outcome unknown", "read key 0 from db2: “a”, the value of operation 1",
          f"write key 0 at db1: “<img src…{'w' * 15}”", "read key 0 from db3: “a”, the value of operation 1"])
    same("an unknown outcome has an open end", len(page.all(".witness .open")), 1)
    same("choosing it zooms to its time", page.texts(".faults .title"),
         ["partition db2, db3", "set us - ap: delay 150ms"])
    page.button("3", "#witness").click()
    same("and then to an operation of 2 ms", [width > 100 for width in operation_widths(page)], [True])
    next(b for b in page.all("#consistency td button")
         if "more than once" in b.find_element("xpath", "..").text).click()
    same("a final read of a set is shown after the end of the run",
         (page.texts(".witness .label")[-1], len(operation_widths(page)) > 0),
         (f"final read from db1: 2 copies of “{value(5)}”", True))
    same("hostile values and histories stay text",
         page.execute_script("return window.bad || document.images.length"), 0)
    page.look(400)
    same("and make nothing wider than the page", page.execute_script(
        "const e = document.documentElement; return e.scrollWidth - e.clientWidth"), 0)
    page.look()


with tempfile.TemporaryDirectory() as work:
    result = f"{work}/run"
    service_fixture.write(result)
    gossipnet("report", result)
    with Page("about:blank") as browser:
        show(browser, result)
        answer(browser)
        panels(browser)
        selected(browser, result)
        mapped(browser)
        matrix(browser)
        browser.check_looks("the report of a service")
        other_cuts(browser, result)
        hostile(browser, result)
        wrong_data(browser, f"{work}/wrong")
        distributed(browser, f"{work}/distributed")
        condensed(browser, f"{work}/large")
        browser.check_quiet("the report of a service")
finish()
