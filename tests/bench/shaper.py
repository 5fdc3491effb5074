#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure the precision and the cost of the userspace shaper. Needs root and an idle machine.

  delay     the error of the delay on idle links
  rate      the error of rates from 64 kbit/s to 500 Mbit/s
  tcp       the throughput of one TCP stream
  packets   the CPU time per small packet
  idle      the CPU time of links without traffic
  scale     the setup time and the verdict of large gossip networks, shaped and unshaped

The baseline for tcp and packets is delayline.c, a minimal userspace switch with one constant delay. The exit
status is 1 if a row fails.
"""
import contextlib
import os
import subprocess
import sys
import time
from statistics import median

sys.dont_write_bytecode = True
from networks import (SHAPERS, TOOLS, Failed, Network, Nodes, Report, Run, argument_parser,  # noqa: E402
                      machine_cpu, output_of, quiet_topology, run_parts, settle)

DELAYLINE = TOOLS.parent / "bench/delayline"
ROUNDS = 3
# The hosts a and b around delayline, in a user namespace. The arguments are the program and its delay in ms.
DELAYLINE_NETWORK = """
set -e
mount -t tmpfs none /run
for end in "a 1 2" "b 2 1"; do
    echo "$end" | { read -r name own other
        ip netns add $name
        ip link add p$own up type veth peer eth0 address 02:00:00:00:01:0$own netns $name
        ip -n $name address add 10.0.0.$own/24 dev eth0
        ip -n $name link set eth0 up
        ip -n $name neighbour add 10.0.0.$other lladdr 02:00:00:00:01:0$other dev eth0
        ip netns exec $name ethtool -K eth0 tx off tso off gso off >/dev/null
    }
done
echo ready
exec "$0" "$1" 3600
"""


class DelayLine(Nodes):
    def __init__(self, process):
        self.process = process

    def command(self, node, *command):
        pid = self.process.pid
        return ["nsenter", f"--net=/proc/{pid}/root/run/netns/{node}", *command]

    def iperf3_client(self, node, _, *options):
        return super().iperf3_client(node, "10.0.0.2", *options)


@contextlib.contextmanager
def delayline(milliseconds):
    with subprocess.Popen(["unshare", "-Urnm", "sh", "-c", DELAYLINE_NETWORK, DELAYLINE, str(milliseconds)],
                          stdout=subprocess.PIPE, text=True) as process:
        try:
            if process.stdout.readline() != "ready\n":
                raise Failed("the network around delayline cannot be built")
            line = DelayLine(process)
            # The switch does not flood, so it must first learn b's address.
            subprocess.run(line.command("b", "ping", "-c1", "-W.1", "10.0.0.1"), capture_output=True)
            yield line
        finally:
            process.terminate()


def path(name, kind, hops, **shape):
    """Return the nodes and links of a path of `hops` shaped links from NAME-a to NAME-b."""
    between = [{"name": f"{name}-{kind}{i}", "kind": kind} for i in range(1, hops)]
    nodes = [{"name": f"{name}-a"}, *between, {"name": f"{name}-b"}]
    return nodes, [{"between": [a["name"], b["name"]], **shape} for a, b in zip(nodes, nodes[1:])]


def network(*paths):
    nodes, links = (sum(part, []) for part in zip(*paths))
    return Network(quiet_topology(nodes, links), SHAPERS["user"])


def shaper_pid(net):
    """Find the process "link shaper" among the descendants of the run."""
    rows = [line.split(None, 2) for line in output_of(["ps", "-eo", "pid=,ppid=,comm="]).splitlines()]
    parents = {int(pid): int(parent) for pid, parent, _ in rows}
    for pid in (int(row[0]) for row in rows if row[2] == "link shaper"):
        ancestor = pid
        while ancestor and ancestor != net.process.pid:
            ancestor = parents.get(ancestor)
        if ancestor:
            return pid
    raise Failed('the run has no process named "link shaper"')


def process_cpu(pid):
    """Return the CPU seconds of all threads of a process, from the clock of clock_getcpuclockid(3)."""
    return time.clock_gettime(~pid << 3 | 2)


def measure_delay(report, _):
    paths = {"direct": ("switch", 1), "switched": ("switch", 2), "routed": ("router", 5)}
    with network(*(path(name, *how, delay="10ms") for name, how in paths.items())) as net:
        for name, (_, hops) in paths.items():
            flow = net.probe(f"{name}-a", f"{name}-b", "--count", "1500", "--interval", "3ms")
            if flow["received"] != flow["sent"]:
                raise Failed(f"{name}: {flow['received']} of {flow['sent']} datagrams arrived")
            low, middle, high = (flow["delay_ns"][key] / 1e6 / hops - 10 for key in ("min", "median", "p99"))
            report.row(f"delay error per hop, {name}, {hops} x 10 ms",
                       f"min {low:.3f}, median {middle:.3f}, p99 {high:.3f} ms", "0.1 ms, 0.5 ms",
                       low > -0.1 and middle <= 0.1 and high <= 0.5)


def measure_rate(report, _):
    rates = (64, 1000, 10_000, 100_000, 500_000)  # kbit/s
    with network(*(path(f"r{rate}", "switch", 1, rate=f"{rate}kbit", delay="1ms") for rate in rates)) as net:
        for rate in rates:
            flow = net.probe(f"r{rate}-a", f"r{rate}-b", "--rate", f"{rate * 5 // 4}kbit", "--duration", "2s",
                             "--size", "200" if rate < 1000 else "1472")
            error = flow["received_bps"] / rate / 1000 - 1
            report.row(f"rate {rate / 1000:g} Mbit/s, offered {flow['sent_bps'] / 1e6:.4g}",
                       f"{flow['received_bps'] / 1e6:.5g} Mbit/s ({100 * error:+.2f} %)", "2 %",
                       abs(error) <= 0.02)


@contextlib.contextmanager
def contenders():
    """Yield (network, sender, receiver, forwarding process) by name, for paths with a delay of 1 ms."""
    with contextlib.ExitStack() as stack:
        net = stack.enter_context(network(path("direct", "switch", 1, delay="1ms"),
                                          path("switched", "switch", 2, delay="500us")))
        paths = {name: (net, f"{name}-a", f"{name}-b", shaper_pid(net)) for name in ("direct", "switched")}
        line = stack.enter_context(delayline(1))
        paths["delayline"] = (line, "a", "b", line.process.pid)
        yield paths


def in_turns(paths, measure):
    """Measure the paths in turns, ROUNDS times. Return the medians of each path's figures."""
    rounds = [{name: measure(*how) for name, how in paths.items()} for _ in range(ROUNDS)]
    return {name: [median(values) for values in zip(*(r[name] for r in rounds))] for name in paths}


def measure_tcp(report, _):
    def throughput(net, a, b, _):
        return [net.iperf3(a, b, "-C", "reno", "-t", "2")["sum_received"]["bits_per_second"] / 1e9]

    with contenders() as paths:
        results = in_turns(paths, throughput)
    for name, (gbps,) in results.items():
        if name == "delayline":
            report.row(f"one TCP stream, {name}", f"{gbps:.2f} Gbit/s")
        else:
            ratio = gbps / results["delayline"][0]
            report.row(f"one TCP stream, {name}", f"{gbps:.2f} Gbit/s, {ratio:.2f} times delayline",
                       "at least 1.5 times", ratio >= 1.5)


def measure_packets(report, _):
    def cost(net, a, b, pid):
        with net.iperf3_server(b):
            before = process_cpu(pid), machine_cpu()
            total = net.iperf3_client(a, b, "-u", "-l64", f"-b{pps * 64 * 8}", "-w2M", "-t1")["sum"]
            after = process_cpu(pid), machine_cpu()
        delivered = total["packets"] - total["lost_packets"]
        return [1e6 * (y - x) / delivered for x, y in zip(before, after)] + [total["lost_percent"]]

    with contenders() as paths:
        for pps in (10_000, 50_000):
            results = in_turns(paths, cost)
            for name, (own, machine, lost) in results.items():
                what = f"CPU per packet, {pps} per second, {name}"
                text = f"{own:.2f} us, machine {machine:.1f} us, {lost:.1f} % lost"
                if name == "delayline":
                    report.row(what, text)
                    continue
                ratios = own / results["delayline"][0], machine / results["delayline"][1]
                report.row(what, text, "{:.2f} (at most 1) and {:.2f} times delayline".format(*ratios),
                           ratios[0] <= 1 and lost < 1)


def measure_idle(report, _):
    nodes = [{"name": "a"}, {"name": "n", "count": 200}, {"name": "lan", "kind": "switch"}]
    links = [{"between": [end, "lan"], "delay": "10ms", "rate": "10mbit"} for end in ("a", "n")]
    with Network(quiet_topology(nodes, links), SHAPERS["user"]) as net:
        net.execute("a", "ping", "-c1", "n1")
        pid = shaper_pid(net)
        before = process_cpu(pid)
        time.sleep(3)
        used = (process_cpu(pid) - before) / 3
    report.row("CPU of 201 idle links", f"{100 * used:.4f} % of one CPU", "0.1 %", used <= 0.001)


def gossip_run(count, shaped, seconds):
    topology = {"duration": f"{seconds}s",
                "nodes": [{"name": "n", "count": count}, {"name": "lan", "kind": "switch"}],
                "links": [{"between": ["n", "lan"], **({"delay": "20ms", "loss": "1%"} if shaped else {})}],
                "gossip": {"period": "1s"}, "events": [{"at": "0s", "from": "n1"}]}
    settle()
    with Run(topology, SHAPERS["user"] if shaped else ["--kernel", "host"]) as run:
        run.wait()
        return run.meta()


def measure_scale(report, arguments):
    for count in arguments.nodes:
        # The first pair of runs is long enough for a verdict. The others only time the setup.
        lengths = [8] + [1] * (ROUNDS - 1) if count <= 1000 else [8]
        pairs = [[gossip_run(count, shaped, seconds) for shaped in (True, False)] for seconds in lengths]
        shaped, unshaped = (median(int(meta["ready_ns"]) / 1e9 for meta in side) for side in zip(*pairs))
        bound = ("at most 1.5 times", shaped <= 1.5 * unshaped) if count == 1000 else ()
        report.row(f"{count} gossip nodes: ready",
                   f"{shaped:.2f} s; unshaped {unshaped:.2f} s; {shaped / unshaped:.2f} times", *bound)
        report.verdicts(f"{count} gossip nodes", *pairs[0])


def main():
    parts = {"delay": measure_delay, "rate": measure_rate, "tcp": measure_tcp, "packets": measure_packets,
             "idle": measure_idle, "scale": measure_scale}
    parser, report = argument_parser(__doc__, parts), Report()
    parser.add_argument("--nodes", type=lambda text: list(map(int, text.split(","))), default=[1000, 3000],
                        help="sizes for the part scale (default: 1000,3000)")
    os.environ["PATH"] += ":/usr/sbin"
    run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
