#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The summary and the report open with the worst fact, and a list that is cut keeps its largest entries."""
import json
import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import TOP, WORK, case, finish, gn  # noqa: E402
from stored_service import CRASH, FAILED_CHECK, LOST, RESTARTED, TOLERATED  # noqa: E402
from stored_service import change, outage, store  # noqa: E402

TOOL = os.environ.get("GN_TOOLS", f"{TOP}/build/plain/tests/tools") + "/print_summary"


def summary(run):
    return subprocess.check_output([TOOL, WORK / run / "run.db"], text=True)


def report(run):
    gn("report", "-q", run)
    page = (WORK / run / "report.html").read_text()
    return json.loads(re.search(r'id="data">(.*?)</script>', page, re.S).group(1))


def has(what, text, pattern):
    case(what, re.search(pattern, text, re.M), text)


def simulate(run, topology):
    (WORK / f"{run}.yaml").write_text(topology)
    return gn("sim", "--no-report", f"{run}.yaml", "-o", run).stdout


# Each fact outranks those before it.
sql = ""
for i, (more, sentence) in enumerate([
        (outage(2, 1, 2), 'Client "near" saw an outage of '),
        ("UPDATE durability SET unverified = 4;", "4 of 100 acknowledged writes could not be read back"),
        ("UPDATE durability SET lost = NULL, reason = 'timeout';", "Whether client near lost writes"),
        ("INSERT INTO command(id, node, text, outcome) VALUES(1, 1, 'ls', 'failed');", 'The command "ls"'),
        (FAILED_CHECK, 'The check "fast" failed: 9 s.'),
        (outage(1, 3, 9), "The service had not recovered"),
        (TOLERATED, "The program of s crashed at 1.000 s."),
        (RESTARTED, "A program crashed: node s"),
        (CRASH, "The run failed: node s"),
        (LOST, "9 of 100 acknowledged writes were lost")]):
    sql += more
    run = store(f"fact{i}", sql)
    first = [summary(run).removeprefix("checks: failed\n").splitlines()[0], report(run)["headline"][0]]
    without_reason = sentence.replace(": 9 s", "")  # the summary's table of checks has it
    case(f"first: {sentence}", first[0].startswith(without_reason) and first[1].startswith(sentence), first)
has("the outcome of the checks precedes the worst fact", summary(run), r"\Achecks: failed\n9 of 100")
INVALID = "REPLACE INTO meta VALUES('verdict', 'invalid');"
has("the result precedes the verdict", summary(store("invalid", FAILED_CHECK + INVALID)),
    r"\Achecks: failed\nThe check .*\nverdict: invalid")
has("a crash precedes the checks that it has left unjudged",
    summary(store("crashed", CRASH + INVALID + FAILED_CHECK + "UPDATE grade SET outcome = 'unjudged';")),
    r"\AThe run failed: node s.*\nchecks: unjudged\nverdict: invalid")
first = report(store("killed", outage(1, 3, 9) + TOLERATED + "REPLACE INTO meta VALUES('ended_by', 'killed');"
                     "DELETE FROM meta WHERE key = 'verdict'"))["headline"]
case("a killed run says so first, and does not blame the service",
     first[0].startswith("The run was killed") and "recovered" not in str(first), first)
healthy = store("healthy")
case("a healthy run has no alarm",
     report(healthy)["alarms"] == 0 and "outage" not in summary(healthy), summary(healthy))

writes = [(0.1 + 1.1 * i, 1) for i in range(6)] + [(9, 3)]
text = summary(store("lists", "".join(
    f"INSERT INTO lost_write VALUES(2, {t}e9, {t}e9, 1, 'v');" * n for t, n in writes) + "".join(
    f"INSERT INTO leadership VALUES('role', {t}e9, {t}e9 + {n}e8, 2, 'a, b', 1, 1);" for t, n in writes) +
    "INSERT INTO meta VALUES('derived', 1); UPDATE node SET region = iif(id = 1, 'Oslo', 'Lima')"))
has("the largest series of lost writes is first", text, r"lost: .*\n  3 of near")
has("so is the longest time with two leaders", text,
    r"more; see the table lost_write\n2 leaders .* for 300\.0 ms")
has("the summary has the regions", text, "^region Lima: c1, c2, c3, c4, c5, c6, c7\nregion Oslo: s$")

NODES = "duration: 60s\nnodes: [{name: n, count: 12}]\nnetwork: {delay: 1ms}\n"
has("an event that few nodes received is first", simulate("events", NODES + """until: duration
events: [{at: 1s, from: n1, repeat: 25, every: 2s}]
schedule: [{at: 48500ms, partition: [[n1]]}]"""), r"^event .*\n25 +1/12 ")
has("so is a death that nobody detected", simulate("deaths", NODES + """events: []
gossip: {protocol: swim, period: 100ms}
schedule: [{at: 1s, kill: n1, for: 4s, repeat: 10, every: 5s}, {at: 59999ms, kill: n2}]"""),
    r"^absence .*\nn2 killed")

for name, sql in ("no request failed", ""), ("all failed", "UPDATE request SET outcome = 'refused'"), \
                 ("none was sent", "DELETE FROM request"):
    run = store(name.replace(" ", "-"), sql)
    done = gn("plot", run, "-o", "-")
    case(f"a plot in the terminal if {name}", "time since the start" in done.stdout, done.stderr)
done = gn("plot", store("commands", "DELETE FROM client; INSERT INTO command(id, node, t_ns, ended_ns, text,"
                        " outcome) VALUES(1, 1, 0, 1e9, 'ls', 'passed')"), "-o", "-")
case("a plot in the terminal if no command failed", "time since the start" in done.stdout, done.stderr)

# ---- manual changes of a link; a simulation records them like a live run, except for the note ----
LINK = """duration: 9s
until: duration
nodes: [{name: a}, {name: b}]
links: [{between: [a, b], delay: 10ms}]
gossip: {protocol: flood}
events: [{at: 500ms, from: a, repeat: 8, every: 1s}]
"""
for i, (what, *entries) in enumerate([
        ("a brief change of another key", "1s, delay: 300ms", "2s, jitter: 1ms, for: 300ms"),
        ("a brief change of the same key", "1s, delay: 300ms", "2s, delay: 50ms, for: 1s"),
        ("nested changes", "1s, delay: 300ms, for: 5s", "2s, delay: 50ms, for: 1s"),
        ("a change that ends while it is hidden", "1s, delay: 300ms, for: 2s", "2s, delay: 50ms, for: 3s"),
        ("three layers", "1s, delay: 300ms, for: 6s", "2s, delay: 50ms, for: 2s", "3s, delay: 90ms, for: 2s"),
        ("a repeated change", "1s, delay: 300ms, for: 1s", "4s, delay: 300ms"),
        ("one direction", "1s, a_to_b: {delay: 300ms, limit: 50}, for: 2s"),
        ("a value that is a map", "1s, delay: 300ms, slot: {delay: 2ms, packets: 9}, for: 2s")]):
    run = f"manual{i}"
    simulate(run, LINK + "schedule:\n" + "".join(f"- {{set: [a, b], at: {entry}}}\n" for entry in entries))
    planned = report(run)["paths"]
    (WORK / run / "topology.yaml").write_text(LINK)
    rows = ", ".join(f"({entry[0]}e9, {entry[0]}e9, 'set: [a, b]{entry[2:]}')" for entry in entries)
    for form, sql in (("entries", f"INSERT INTO manual_entry VALUES {rows}"),
                      ("the details of version 0.13", "DROP TABLE manual_entry; DROP TABLE action_outcome;"
                       " UPDATE action SET detail = detail || '; by hand' WHERE what IN ('set', 'reset')")):
        change(run, sql)
        manual = report(run)["paths"]
        case(f"reconstructed from {form}: {what}", manual == planned and "300000000" in str(manual),
             f"{manual} instead of {planned}")
finish()
