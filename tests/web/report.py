#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The report of a run, opened from disk: it says what the database says, plays, sorts, searches and opens nodes."""
import os
import sqlite3
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from browser import Keys, Page, TOP, finish, gossipnet, has, same  # noqa: E402


PICTURE = "return document.querySelector('#map canvas').toDataURL()"


def seconds(ns):
    """As the page writes it."""
    s = ns / 1e9
    return f"{ns / 1e6:.1f} ms" if s < 1 else f"{s:.{3 if s < 9.9995 else 2}f} s"


def told(page, db):
    """Who was last, and when."""
    event, t100 = db.execute("SELECT event, t100_ns FROM spread ORDER BY t100_ns DESC").fetchone()
    last, = db.execute("SELECT name FROM arrival JOIN node ON id = node WHERE event = ? AND first = 1 ORDER BY t_ns DESC",
                       (event,)).fetchone()
    has("the path to the last node says who was last", page.one("#paths .path p").text,
        f"{last} was the last node to receive the event, after {seconds(t100)}")
    parts = page.execute_script("return [...document.querySelectorAll('#paths .path:first-child .track i')]"
                                ".reduce((sum, part) => sum + parseFloat(part.style.width), 0)")
    same("its bars fill the time", round(parts, 1), 100.0)
    return last, t100


def played(page, last, t100):
    slider = page.one("#map input[type=range]")
    slider.send_keys(Keys.HOME)
    same("the map begins with the origin", page.texts(".latest li"), ["us1 published it"])
    slider.send_keys(Keys.END)
    has("and ends with the last node", page.texts(".latest li")[0], f"{last} received it after {seconds(t100)}")
    page.all("#map select")[-1].send_keys("fast")
    # The page itself notes the moment: a look from outside may miss it.
    page.execute_script("""new MutationObserver(() => {
        const told = document.querySelectorAll(".latest li").length;
        if (told > 2 && told < 8) window.midway ??= document.querySelector("#map .play").textContent;
    }).observe(document.querySelector("#map"), {childList: true, subtree: true})""")
    page.button("Play").click()
    same("it plays", page.until(lambda: page.execute_script("return window.midway")), "Pause")
    page.until(lambda: page.one("#map .play").text == "Play")
    same("to its end", page.one("#map .clock").text, seconds(t100))
    same("its controls stand below the map, however long the list beside it", page.execute_script(
        """document.querySelector(".latest").style.minHeight = "900px";
        const [map, player] = ["canvas", ".player"].map(e => document.querySelector(e).getBoundingClientRect());
        return player.top - map.bottom < 20"""), True)
    page.one("canvas").send_keys(Keys.ARROW_RIGHT)
    has("keys lead to nodes", page.one("#map .reading").text, "received it after")


def listed(page, last):
    head = page.button("Received after", "#nodes")
    head.click()
    head.click()
    rows = page.texts("#nodes td:first-child button")
    same("nodes are sorted: the last is first", rows[0], last)
    same("and told to be", head.find_element("xpath", "..").get_attribute("aria-sort"), "descending")
    page.one("#nodes input[type=search]").send_keys("tokyo")
    same("and searched", page.texts("#nodes td:first-child button"), ["Tokyo"])
    same("which is counted", page.one("#nodes output").text, "1 of 27 nodes")
    page.one("#nodes td button").click()
    has("a node opens", page.one("dialog").text, "Tokyo")
    page.switch_to.active_element.send_keys(Keys.ESCAPE)
    same("and closes", page.execute_script("return document.querySelector('dialog').open"), False)


def printed(page):
    page.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                         {"width": 794, "height": 1123, "deviceScaleFactor": 1, "mobile": False})
    page.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
    same("on paper tables are whole", page.execute_script(
        "return [...document.querySelectorAll('.rows')].filter(r => r.scrollWidth > r.clientWidth).length"), 0)


def cut_off(page, folder):
    gossipnet("sim", "-q", f"{TOP}/topo/quickstart.yaml", "--set", "schedule=[{at: 0s, partition: [[n7, n9]]}]",
              "-o", f"{folder}/cut")
    page.get(f"file://{folder}/cut/report.html")
    same("who never learned of it is named", page.one("#paths .why").text, "Never received by: n7, n9")


def beside_members(page, folder):
    """What was done to a node that is no member, such as a program, is not in the table presence."""
    gossipnet("sim", "-q", f"{TOP}/topo/failures.yaml", "-o", f"{folder}/members")
    with sqlite3.connect(f"{folder}/members/run.db") as db:
        db.executemany("INSERT INTO action VALUES(?, ?, 'lan', ?)", [
            (60000000000, "pause", ""), (61000000000, "resume", "no effect: it does not run")])
    gossipnet("report", f"{folder}/members")
    page.get(f"file://{folder}/members/report.html")
    same("a program that was paused is", page.texts("#nodes tbody tr:nth-last-child(2) td:nth-child(2)"), ["paused"])


def thousand(page, folder):
    gossipnet("sim", "-q", f"{TOP}/topo/quickstart.yaml", "--set", "nodes.n.count=1000", "-o", f"{folder}/many")
    page.get(f"file://{folder}/many/report.html")
    same("of 1000 nodes few are elements", len(page.all("#nodes td:first-child button")) < 80, True)
    page.execute_script("document.querySelector('#nodes .rows').scrollTop = 1e6")
    page.until(lambda: "n1000" in page.texts("#nodes td:first-child button"))
    page.check_quiet("1000 nodes")


def busy(page, folder):
    """More events than there is room for: 200 with their arrivals, and 300 without."""
    with open(f"{folder}/busy.yaml", "w", encoding="utf-8") as f:
        f.write("{duration: 30s, nodes: [{name: n, count: 200}], network: {delay: 5ms}, log: first,"
                " events: [{at: 1s, repeat: 500, every: 50ms}]}")
    gossipnet("sim", "-q", f"{folder}/busy.yaml", "-o", f"{folder}/busy")
    page.get(f"file://{folder}/busy/report.html")
    has("the median is of the events that are there", page.one("#coverage .legend").text, "median of 200 events")
    has("and it is said that others are not", page.one("#headline").text, "The spread of 300 of 500 events is omitted.")
    page.one("#coverage svg").send_keys(Keys.PAGE_DOWN * 10)
    page.until(lambda: page.texts("#coverage .legend b"))
    same("in the end all nodes know them", page.texts("#coverage .legend b")[0], "200")


def faulty(page, folder):
    """What was done to nodes and links, where members keep no table of each other."""
    with open(f"{folder}/faulty.yaml", "w", encoding="utf-8") as f:
        f.write("""
duration: 8s
nodes: [{name: n, count: 12}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 10ms}]
events: [{at: 1s}]
capture: true
schedule: [{at: 2s, kill: n3}, {at: 3s, pause: n4, for: 1s}, {at: 5s, down: [n5, lan], for: 2s}]
""")
    gossipnet("sim", "-q", f"{folder}/faulty.yaml", "-o", f"{folder}/faulty")
    page.get(f"file://{folder}/faulty/report.html")
    same("faults are on the curves", page.texts("#coverage .marks text"), ["kill n3", "pause n4", "down n5 - lan"])
    lasted = page.execute_script("return [...document.querySelectorAll('#coverage .spans rect')]"
                                 ".map(r => parseFloat(r.getAttribute('width')))")
    same("as long as they lasted", [round(w / lasted[1]) for w in lasted], [6, 1, 2])
    packets, arrived = sqlite3.connect(f"{folder}/faulty/run.db").execute(
        "SELECT count(*), count(arrived_ns) FROM packet").fetchone()
    page.one("#packets input").send_keys("lost")
    same("those that were lost are found among the packets", page.one("#packets output").text,
         f"{packets - arrived:,} of {packets:,} packets")
    same("and in the table", page.texts("#nodes td:nth-child(2)")[1:5], ["up", "killed", "up", "up"])


def doubted(page, run):
    """An invalid verdict is the first line, and no line below it is green."""
    with sqlite3.connect(f"{run}/run.db") as db:
        db.execute("UPDATE meta SET value = 'invalid' WHERE key = 'verdict'")
        db.execute("INSERT OR REPLACE INTO meta VALUES('verdict_reason', 'a cause; an effect')")
    db.close()
    gossipnet("report", run)
    page.refresh()
    same("an invalid verdict comes first", page.one("#headline > :first-child").text,
         "Invalid, do not trust this run: a cause\nan effect")
    same("and nothing is green", page.texts("#headline .valid"), [])
    page.check_looks("an invalid run")


def streamed(page, run):
    """A run with streams, in which two of ten nodes are cut off."""
    with open(f"{run}.yaml", "w") as f:
        f.write("""
nodes: [{name: n, count: 10, classes: [{name: slow, rate: 5mbit}, {name: fast, rate: 50mbit}]}, {name: s, kind: switch}]
links: [{between: [n, s], delay: 10ms}]
gossip: {protocol: gossipsub, validation: 5ms}
events: [{at: 3s, from: n1, size: 100k, repeat: 2, every: 1ms}]
schedule: [{at: 2s, partition: [[n7, n9]]}]
duration: 9s""")
    gossipnet("sim", "-q", f"{run}.yaml", "-o", run)
    db = sqlite3.connect(f"{run}/run.db")
    times = [t for t, in db.execute("SELECT t_ns FROM learned ORDER BY 1")]
    sent, duplicates = db.execute("SELECT sum(sent), sum(duplicates) FROM message_stat").fetchone()
    page.get(f"file://{run}/report.html")
    same("the CDF has a curve for each class", sorted(page.texts("#arrivals .legend li")), ["all nodes", "fast", "slow"])
    same("and percentiles", page.texts("#arrivals tbody tr:first-child td"), ["10", seconds(times[9]), "–", "–", "–", "4"])
    page.one("#arrivals svg").send_keys(Keys.PAGE_DOWN * 10)
    same("it stays below 100 %", page.one("#arrivals .legend b").text, "80 %")
    total = page.texts("#bandwidth tbody tr:last-child td")
    same("messages and duplicates are summed", (total[0], total[4]), (f"{sent:,}", f"{duplicates:,}"))
    has("a hop names its parts", page.one("#paths .hop span").text, " queue + ")
    parts = page.execute_script("return [...document.querySelector('#paths .path').querySelectorAll('.track i')]"
                                ".reduce((sum, part) => sum + parseFloat(part.style.width), 0)")
    same("which fill the time", round(parts, 1), 100.0)
    same("no column counts datagrams", [text for text in page.texts("#nodes th") if "Datagrams" in text], [])
    page.check_looks("a run with streams")
    page.check_quiet("a run with streams")


with tempfile.TemporaryDirectory() as work:
    gossipnet("sim", "-q", f"{TOP}/topo/three-centres.yaml", "-o", f"{work}/run")
    with Page(f"file://{work}/run/report.html") as shown:
        name, at = told(shown, sqlite3.connect(f"{work}/run/run.db"))
        played(shown, name, at)
        listed(shown, name)
        shown.refresh()
        same("the cut is marked on the curves", shown.texts("#coverage .marks text"), ["partition jp"])
        shown.until(lambda: shown.execute_script(PICTURE) != shown.execute_script("return document.createElement('canvas').toDataURL()"))
        before = shown.execute_script(PICTURE)
        shown.refresh()
        shown.until(lambda: shown.execute_script(PICTURE) == before)
        same("a network looks the same each time", shown.execute_script(PICTURE), before)
        shown.check_looks("a report")
        shown.check_quiet("a report")
        doubted(shown, f"{work}/run")
        streamed(shown, f"{work}/streams")
        shown.get(f"file://{work}/run/report.html")
        printed(shown)
    with Page("about:blank") as shown:
        for test in cut_off, beside_members, thousand, busy, faulty:
            test(shown, work)
finish()
