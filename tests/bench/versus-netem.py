#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare the userspace shaper with real netem in the guest kernel. Needs root and `make all tools`.

  frames   delay, loss, duplication, corruption and reordering for each shaping key and each profile
  tcp      the goodput of TCP on five links

docs/accuracy.md describes the statistical tests. Each key also has a control: a link of the userspace shaper
with a wrong value, which the same tests must tell from netem. The exit status is 1 if a row fails.
"""
import bisect
import itertools
import json
import random
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import fmean

sys.dont_write_bytecode = True
from networks import (SHAPERS, TOOLS, TOP, Failed, Network, Report, argument_parser, quantile,  # noqa: E402
                      quiet_topology, run_parts)
from two_samples import distributions_p, rates_p  # noqa: E402

MS = 10 ** 6
TIMED_INTERVAL = 20 * MS  # the mean time between two frames of a link whose delays are compared
COUNTED_FRAMES, COUNTED_BURST, COUNTED_INTERVAL = 20000, 40, 2 * MS
FILES = {"steps.dist": "-8192 -8192 0 8192\n", "other.dist": "-8192 0 8192 8192\n"}
MARKS = ("<!-- versus-netem -->\n", "<!-- end of versus-netem -->\n")


@dataclass
class Link:
    """The shaping of one direction, and its traffic: bursts of `burst` frames of `size` bytes."""
    name: str
    shape: str
    wrong: tuple = ()  # the control replaces the first text with the second in `shape`
    size: int = 60
    burst: int = 1
    timed: bool = True  # False for links without delay, which carry many more frames
    backward: bool = False


def counted(name, shape, wrong):
    return Link(name, shape, wrong, burst=COUNTED_BURST, timed=False)


JITTER = "delay: 100ms, jitter: 20ms"
KEYS = [
    Link("delay", "delay: 20ms", ("20ms", "20.75ms")),
    Link("jitter", JITTER, ("20ms", "35ms")),
    Link("normal", f"{JITTER}, distribution: normal", ("normal", "uniform")),
    Link("pareto", f"{JITTER}, distribution: pareto", ("pareto", "normal")),
    Link("paretonormal", f"{JITTER}, distribution: paretonormal", ("100ms", "108ms")),
    Link("experimental", f"{JITTER}, distribution: experimental", ("100ms", "108ms")),
    Link("table", f"{JITTER}, distribution: ./steps.dist", ("steps", "other")),
    Link("correlation", "delay: 700ms, jitter: 700ms, correlation: 90%", ("90%", "0%")),
    Link("order", "delay: 100ms, jitter: 60ms, order: kept", ("kept", "free")),
    Link("reorder", "delay: 100ms, reorder: 25%", ("25%", "45%")),
    Link("reorder-gap", "delay: 100ms, reorder: {share: 80%, gap: 4}", ("4", "2")),
    Link("reorder-correlation", "delay: 100ms, reorder: {share: 30%, correlation: 50%}", ("50%", "0%")),
    Link("slot", "slot: 30ms", ("30ms", "32ms")),
    Link("slot-jitter", "slot: {delay: 30ms, jitter: 20ms}", ("20ms", "1ms")),
    Link("slot-distribution", "slot: {delay: 30ms, jitter: 10ms, distribution: ./steps.dist}",
         ("steps", "other")),
    Link("slot-packets", "slot: {delay: 10ms, packets: 2}", ("2", "3"), burst=3),
    Link("slot-bytes", "slot: {delay: 10ms, bytes: 1000}", ("1000", "2000"), size=600, burst=3),
    Link("rate", "rate: 200kbit", ("200", "210"), size=200, burst=4),
    Link("rate-overhead", "rate: {rate: 200kbit, packet_overhead: 24}", ("24", "14"), size=200, burst=4),
    Link("rate-cells", "rate: {rate: 400kbit, cell_size: 48, cell_overhead: 5}", ("5}", "0}"), size=200,
         burst=4),
    Link("limit", "rate: 200kbit, limit: 3", ("3", "4"), size=200, burst=5),
    counted("loss-1", "loss: 1%", ("1%", "2.5%")),
    counted("loss-20", "loss: 20%", ("20%", "28%")),
    counted("loss-correlation", "loss: {random: 30%, correlation: 50%}", ("50%", "25%")),
    # The control has the same loss ratio, in shorter bursts.
    counted("gilbert-elliott", "loss: {gilbert-elliott: {p: 5%, r: 20%}}", ("5%, r: 20%", "10%, r: 40%")),
    counted("gilbert-elliott-levels",
            "loss: {gilbert-elliott: {p: 5%, r: 20%, loss_in_bad: 70%, loss_in_good: 2%}}", ("2%}", "8%}")),
    counted("states", "loss: {states: {p13: 5%, p31: 30%, p32: 20%, p23: 40%, p14: 2%}}", ("2%}", "10%}")),
    counted("ecn", "loss: 10%, ecn: true", ("true", "false")),
    counted("duplicate", "duplicate: 10%, loss: 10%", ("duplicate: 10%", "duplicate: 18%")),
    counted("duplicate-correlation", "duplicate: {share: 30%, correlation: 50%}", ("50%", "25%")),
    counted("corrupt", "corrupt: 10%", ("10%", "17%")),
    counted("corrupt-correlation", "corrupt: {share: 30%, correlation: 50%}", ("50%", "25%")),
]


def profile_links():
    """Yield a link for each profile and distinct direction. Its frames use at most a fifth of the rate."""
    for path in sorted((TOP / "netem").glob("*.yaml")):
        text = path.read_text()
        rates = [float(number) * 1000 ** " kmg".index(prefix)
                 for number, prefix in re.findall(r"rate: ([\d.]+)([kmg])bit", text)]
        size = int(max(60, min([1514] + [rate / 8 * TIMED_INTERVAL / 5e9 for rate in rates])))
        for direction in ("-up", "-down") if "\nup:" in text else ("",):
            yield Link(path.stem + direction, f"profile: {path.stem}", size=size,
                       backward=direction == "-down")


def departures(links, seconds):
    """Return (due time, link index) for all frames in order. The timed links follow the others."""
    frames, start = [], 0
    fast = [i for i, link in enumerate(links) if not link.timed]
    for _ in range(COUNTED_FRAMES // COUNTED_BURST):
        for i in fast:
            frames += [(start, i)] * COUNTED_BURST
            start += COUNTED_INTERVAL * len({links[i].name for i in fast}) // len(fast)
    # The guest is too slow for a system call per frame, so the links share the moments at which they send.
    # Random gaps keep the frames out of step with slots.
    gaps = random.Random(0)
    moments = list(itertools.accumulate((gaps.randrange(MS, 3 * MS) for _ in range(1000 * seconds)),
                                        initial=start + 500 * MS))
    for i, link in enumerate(links):
        gaps, due = random.Random(link.name), moments[0]
        for _ in range(int(seconds * 1e9 / TIMED_INTERVAL / link.burst) if link.timed else 0):
            due += int(gaps.uniform(0.5, 1.5) * TIMED_INTERVAL * link.burst)
            frames += [(moments[bisect.bisect(moments, due)], i)] * link.burst
    return sorted(frames)


def parallel_links(links):
    """Return a topology in which all the links lead from the node a to the node b."""
    return ("{duration: 60m, until: duration, nodes: [{name: a}, {name: b}],\n"
            "schedule: [{run: ['true'], node: a}], links: [\n"
            + "".join(f"{{between: [{'b, a' if link.backward else 'a, b'}], label: l{i}, {link.shape}}},\n"
                      for i, link in enumerate(links)) + "]}\n")


def exchange(shaper, links, frames):
    """Send the frames. Return their send times, and the arrivals as the tool `frames` prints them."""
    tool = str(TOOLS / "frames")
    with Network(parallel_links(links), SHAPERS[shaper], FILES) as net:
        index = {port["ifname"]: port["ifindex"] for port in json.loads(net.execute("a", "ip", "-j", "link"))}
        with net.background("b", tool, "receive") as receiver, net.background("a", tool, "send") as sender:
            if receiver.stdout.readline() != "ready\n":
                raise Failed(f"{tool} does not start; run `make tools`")
            sender.stdin.writelines(f"{due} {index[f'eth{i}']} {links[i].size}\n" for due, i in frames)
            print("go", file=sender.stdin, flush=True)
            sender.stdout.readline()
            time.sleep(2)  # longer than any delay
            arrivals, sent = receiver.communicate("")[0], sender.communicate("")[0]
            if receiver.returncode or sender.returncode:
                raise Failed(f"the measurement with the shaper {shaper} failed")
    return list(map(int, sent.split())), [tuple(map(int, line.split())) for line in arrivals.splitlines()]


def observe(shaper, links, seconds):
    """Return the time series of each link by their names, with one value per frame in sending order."""
    frames = departures(links, seconds)
    sent, arrivals = exchange(shaper, links, frames)
    offsets = [at - due for at, (due, link) in zip(sent, frames) if links[link].timed]
    late = (quantile(offsets, 0.9) - min(offsets)) / MS if offsets else 0
    if late > 2:
        print(f"# {shaper}: the machine is busy; a tenth of the frames were sent over {late:.1f} ms late")
    copies, delay, highest = [0] * len(frames), {}, [-1] * len(links)
    flagged = {"corrupted": set(), "marked": set(), "reordered": set()}
    for number, arrived, corrupted, marked in arrivals:
        if number >= len(frames):
            raise Failed(f"the shaper {shaper} delivered a frame that was not sent")
        link = frames[number][1]
        copies[number] += 1
        delay.setdefault(number, (arrived - sent[number]) / MS)
        reordered = copies[number] == 1 and number < highest[link]  # RFC 4737
        highest[link] = max(highest[link], number)
        for name, flag in (("corrupted", corrupted), ("marked", marked), ("reordered", reordered)):
            if flag:
                flagged[name].add(number)
    numbers = [[] for _ in links]
    for number, (_, link) in enumerate(frames):
        numbers[link].append(number)
    observed = []
    for link, own in zip(links, numbers):
        lost = [not copies[n] for n in own]
        series = {"lost": lost, "loss bursts": [now and not before for before, now in zip(lost, lost[1:])],
                  "duplicated": [max(0, copies[n] - 1) for n in own],
                  **{name: [n in members for n in own] for name, members in flagged.items()}}
        if link.timed:
            delays = [delay[n] for n in own if n in delay]
            if len(delays) < len(own) / 4:
                raise Failed(f"{link.name}: the shaper {shaper} delivered {len(delays)} of {len(own)} frames")
            series |= {"delay": delays, "delay variation": [b - a for a, b in zip(delays, delays[1:])]}
        observed.append(series)
    return observed


def smallest_p(a, b, shift):
    """Test all series of two links. Return the smallest p-value and the name of its series."""
    def p(name):
        if name.startswith("delay"):
            return distributions_p(a[name], b[name], shift)
        # These effects are either frequent or impossible, so a single one on only one side is a difference.
        if name in ("duplicated", "corrupted", "marked") and any(a[name]) != any(b[name]):
            return 0
        return rates_p(a[name], b[name])

    return min((p(name), name) for name in a)


def describe(series):
    parts = [f"{100 * fmean(values):.1f} % {name}" for name, values in series.items()
             if not name.startswith(("delay", "loss bursts")) and any(values)]
    if "delay" in series:
        parts.insert(0, "/".join(f"{quantile(series['delay'], q):.2f}" for q in (0.1, 0.5, 0.9)) + " ms")
    return ", ".join(parts)


class Comparison(Report):
    """A report that also collects its rows as Markdown."""

    def __init__(self):
        super().__init__()
        self.markdown = ["| Link | netem | Userspace shaper | Agreement |", "|---|---|---|---|"]

    def compare(self, name, shape, netem, user, agreement, ok):
        self.good &= ok
        print(f"{'ok' if ok else 'FAIL':4}  {name:24} {netem:42} {user:42} {agreement}", flush=True)
        self.markdown.append(f"| {shape} | {netem} | {user} | {agreement if ok else '**differs**'} |")

    def write(self, path):
        """Write the table. In a file that has the marks, replace only the text between them."""
        text, old = "\n".join(self.markdown) + "\n", path.read_text() if path.exists() else ""
        if all(mark in old for mark in MARKS):
            text = old[:old.index(MARKS[0])] + MARKS[0] + text + old[old.index(MARKS[1]):]
        path.write_text(text)


def compare_frames(report, arguments):
    links = KEYS + list(profile_links())
    if arguments.links:
        unknown = set(arguments.links) - {link.name for link in links}
        if unknown:
            raise Failed(f"unknown links: {', '.join(unknown)}")
        links = [link for link in links if link.name in arguments.links]
    controls = [Link(**vars(link) | {"shape": link.shape.replace(*link.wrong)})
                for link in links if link.wrong]
    with ThreadPoolExecutor() as pool:
        netem, user = pool.map(observe, ("netem", arguments.shaper), (links, links + controls),
                               [arguments.seconds] * 2)
    tests = sum(map(len, netem))
    level = arguments.alpha / tests  # Bonferroni
    print(f"# {len(links)} links, {tests} tests, each at the level {level:.1g}; delays are the "
          f"10th/50th/90th percentile\n#     {'link':24} {'netem':42} {arguments.shaper:42} smallest p")
    for link, a, b in zip(links, netem, user):
        p, name = smallest_p(a, b, arguments.shift)
        shape = f"`{link.shape}`" + "".join(f", {d}" for d in ("up", "down") if link.name.endswith(f"-{d}"))
        report.compare(link.name, shape, describe(a), describe(b),
                       f"p = {p:.2g}" + (f" ({name})" if p < level else ""), p >= level)
        if arguments.print_shifts and link.timed:
            shifts = (arguments.shift * 2**i for i in range(4))
            enough = (s for s in shifts if smallest_p(a, b, s)[0] >= level)
            print(f"# shift:{link.name}", next(enough, "none"))
    reference = dict(zip((link.name for link in links), netem))
    missed = [link.name for link, series in zip(controls, user[len(links):])
              if smallest_p(reference[link.name], series, arguments.shift)[0] >= level]
    report.row("controls", f"{len(controls) - len(missed)} of {len(controls)} wrong values detected",
               " ".join(f"missed:{name}" for name in missed), not missed)


# The streams of the lossy link do not compete. Their mean has less random error than a single stream.
TCP_LINKS = [
    ("rate", {"delay": "5ms", "rate": "10mbit", "limit": 100}, 1),
    ("loss", {"delay": "30ms", "loss": "1%"}, 12),
    ("full-queue", {"delay": "10ms", "rate": "10mbit", "limit": 20}, 1),
    ("lte", {"profile": "lte"}, 1),
    ("lossy-slow", {"delay": "10ms", "rate": "2mbit", "loss": "0.5%", "duplicate": "2%"}, 1),
]
STREAMS = [sys.executable, "-S", str(TOP / "tests/bench/streams.py")]


def goodputs(shaper, seconds):
    """Return the goodput of one stream on each link, in Mbit/s."""
    nodes = [{"name": f"{end}{i}"} for i in range(len(TCP_LINKS)) for end in "ab"]
    links = [{"between": [f"a{i}", f"b{i}"], **shape} for i, (_, shape, _) in enumerate(TCP_LINKS)]

    def goodput(i):
        with net.background(f"b{i}", *STREAMS) as receiver:
            receiver.stdout.readline()
            return float(net.execute(f"a{i}", *STREAMS, f"b{i}", str(TCP_LINKS[i][2]), "5",
                                     str(seconds))) / 1e6

    with Network(quiet_topology(nodes, links), SHAPERS[shaper]) as net:
        with ThreadPoolExecutor(len(TCP_LINKS)) as pool:
            return list(pool.map(goodput, range(len(TCP_LINKS))))


def compare_tcp(report, arguments):
    with ThreadPoolExecutor() as pool:
        netem, user = pool.map(goodputs, ("netem", arguments.shaper), [arguments.seconds] * 2)
    for (name, shape, _), a, b in zip(TCP_LINKS, netem, user):
        text = ", ".join(f"{key}: {value}" for key, value in shape.items())
        report.compare(f"tcp-{name}", f"TCP over `{text}`", f"{a:.2f} Mbit/s", f"{b:.2f} Mbit/s",
                       f"{100 * (b / a - 1):+.1f} %", abs(b / a - 1) <= 0.1)


def main():
    parts = {"frames": compare_frames, "tcp": compare_tcp}
    parser, report = argument_parser(__doc__, parts), Comparison()
    parser.add_argument("--links", type=lambda text: text.split(","), help="names of rows (default: all)")
    parser.add_argument("--seconds", type=int, default=30, help="of traffic (default: %(default)s)")
    parser.add_argument("--alpha", type=float, default=0.01,
                        help="probability of any false alarm (default: %(default)s)")
    parser.add_argument("--print-shifts", action="store_true",
                        help="print the smallest of 1, 2, 4 and 8 times --shift at which each link agrees")
    parser.add_argument("--shift", type=float, default=0.25, metavar="MS",
                        help="allowance for the guest's timer overhead (default: %(default)s)")
    parser.add_argument("--shaper", choices=SHAPERS, default="user",
                        help="netem compares netem with itself, to check the tests (default: %(default)s)")
    parser.add_argument("-o", "--output", type=Path, help="write a Markdown table, as in docs/accuracy.md")
    arguments = run_parts(parser, parts, report)
    if arguments.output:
        report.write(arguments.output)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
