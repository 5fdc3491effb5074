#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare what a process observes in a node with what it observes outside, using tests/tools/observe.c.

Each difference must have a rule below, each rule must explain a difference, and the headings of the rules
must be those of "Differences from a machine" in gossipnet-programs(5).
"""
import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import GN, TOP, WORK, case, finish, skip  # noqa: E402

# A rule has patterns for the name of an observation, for its value in the node, and for the processes that
# differ. A process is named like "root prepared program": who started the run, the node, and its kind.
PRIVATE = "(/tmp|/run|/run/lock|/var/tmp|/var/lib|/var/log|/dev/shm)"
SANDBOXED = "(?<!container) (program|command|probe|client)$"
EXEC = "(?<!container) exec$"
RULES = {
    "User": [("Uid:|Gid:", ".*", f"^root.*{SANDBOXED}"),
             ("NoNewPrivs:", "1", SANDBOXED)],
    "Runs without root": [("owner .*", "65534", "^user"),
                          ("CapBnd:", "0+1f+", "^user"),
                          ("leads session", "0", "^user")],
    "Processes": [("process 1", ".*", ""),
                  ("Sig(Blk|Ign):", "0+[01][08]0{7}", ""),  # The C library reserves the signals 32 and 33.
                  ("entries /proc/self/fd", r"\. \.\. 0 1 2 3", "")],
    "Variables": [("variables", ".*", "")],
    "Resource limits": [("Max file size", "1073741824 +1073741824 +bytes", SANDBOXED),
                        ("Max resident set", r"\d{20} +unlimited +bytes", "command|probe")],
    "Private directories": [(f"owner {PRIVATE}", r"\d+", ""),
                            ("type /run(/lock)?", ".*", ""),
                            ("rename from /tmp to /var/tmp", "Invalid cross-device link", "")],
    "Other files": [("read-only (/|/etc|/usr|/var/cache|/dev|/dev/pts|/sys|/sys/fs/cgroup)", "1", ""),
                    ("noexec (/proc|/sys|/sys/fs/cgroup|/dev/mqueue)", "1", ""),
                    ("(type|mode) /sys/fs/cgroup", ".*", "")],
    "IPC": [("System V segment", "No such file or directory", "client|empty"),
            ("shared memory", "No such file or directory", "empty")],
    "Names": [("host name|/etc/hostname", "[a-z-]+", ""),
              ("/etc/machine-id", "[0-9a-f]{32}", ""),
              ("/etc/resolv.conf", "nameserver 127.0.0.11 .*", "")],
    "Replaced files": [("type /etc", "794c7630|1021994", "")],  # overlayfs or tmpfs
    "Network": [("entries /sys/class/net", r"\. \.\. eth0 .*", ""),
                ("first unprivileged port", "0", "")],
    "Clock and disk faults": [("Seccomp:", "2", "prepared"),
                              ("io_uring", "Function not implemented", "prepared")],
    "gossipnet exec": [("leads (group|session)", "0", EXEC),
                       ("death signal", "9", "exec"),
                       ("Cap(Inh|Prm|Eff|Amb):", "0+1f+", f"^user.*{EXEC}")],
    "Containers": [("Uid:|Gid:|Groups:|Cap(Prm|Eff|Bnd):|Seccomp:|io_uring|Umask:|Max open files|"
                    "(type|mode|owner|noexec) .*|rename .*|/etc/machine-id", ".*", "container")],
}
# A machine may already be like a node in these respects, for example if it is a container.
OPTIONAL = {"CapBnd:", "io_uring", "Seccomp:", "first unprivileged port"}

NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
STARTERS = {"root": [], "sudo": ["env", "SUDO_UID=65534", "SUDO_GID=65534"], "user": NOBODY}
# A caller with unusual settings shows which of them a node inherits.
CALLER = ["sh", "-c", 'umask 2; ulimit -Sn 1024; echo 100 >/proc/self/oom_score_adj; trap "" HUP; '
          'exec "$@" 9</dev/null', "sh", "env", "--block-signal=USR1", f"HOME={WORK}/home"]
# The parts of a usual machine that a test machine may lack, in the test's own namespaces.
MACHINE = """
mkdir dev && mount -t tmpfs -o mode=755 none dev && cd dev
for name in null zero full random urandom tty; do touch $name && mount --bind /dev/$name $name; done
mkdir pts shm mqueue && ln -s pts/ptmx ptmx && ln -s /proc/self/fd fd && ln -s fd/2 stderr
mount -t devpts -o ptmxmode=666 none pts && mount -t tmpfs none shm && mount -t mqueue none mqueue
cd .. && mount --move dev /dev && rmdir dev
mount -t tmpfs -o mode=755 none /run && mkdir -m 1777 /run/lock
hostname localhost
echo nobody:200000:65536 >ids && mount --bind ids /etc/subuid && mount --bind ids /etc/subgid
"""


def parse(text):
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)


def output_of(command):
    """The standard error is a file, which any user can open again."""
    with open(WORK / "errors", "w") as errors:
        os.chmod(errors.name, 0o666)
        done = subprocess.run(command, cwd=WORK, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=errors, text=True, start_new_session=True)
    return done.stdout


def outside(user):
    """Observe the machine as the second process of a program would."""
    first = subprocess.Popen([*NOBODY, WORK / "observe"], stdout=subprocess.PIPE, text=True)
    any(line == "end=\n" for line in first.stdout)
    seen = parse(output_of([*CALLER, *user, WORK / "observe", "-"]))
    first.kill()
    first.wait()
    # Otherwise, a process that has stayed outside the node would find the segment too.
    subprocess.run(["ipcrm", "--shmem-key", "0x6f6273"], check=True)
    return seen


def topology(name):
    observe = str(WORK / "observe")
    kinds = {"plain": {}, "prepared": {"faults": ["clock", "disk", "power"]}}
    nodes, schedule, clients = [{"name": "empty"}], [], []
    for kind, keys in kinds.items():
        ready = {"output": "^end=", "timeout": "2m"}
        nodes += [{"name": kind, "command": [observe], "ready": ready, **keys,
                   "healthcheck": {"command": [observe, "/tmp/probe"], "interval": "1s"}},
                  {"name": f"{kind}-restarted", "command": [observe], "ready": ready, **keys},
                  {"name": f"{kind}-container", "image": "docker-archive:image.tar", "ready": ready, **keys}]
        schedule += [{"kill": f"{kind}-restarted"}, {"restart": f"{kind}-restarted"}]
    for node in (*kinds, "empty"):
        schedule.append({"node": node, "run": [observe, "/tmp/command"]})
        clients.append({"name": f"{node}-client", "node": node, "command": [observe, "/tmp/client"],
                        "until": "1ms", "timeout": "1m"})
    return {"name": name, "duration": "10m", "until": "duration", "nodes": nodes, "networks": ["default"],
            "schedule": schedule, "clients": clients}


def inside(who):
    """Return the observations of a run by the name of the process."""
    name, result = f"differences-{os.getpid()}-{who}", WORK / "home" / who
    gossipnet = [*CALLER, *STARTERS[who], WORK / "gossipnet"]
    (WORK / f"{who}.yaml").write_text(json.dumps(topology(name)))
    run = subprocess.Popen([*gossipnet, "run", "-q", "--no-report", "--kernel", "host", f"{who}.yaml", "-o",
                            result], cwd=WORK, start_new_session=True, stderr=subprocess.PIPE, text=True)

    def read(path, times=1):
        path, end = result / "nodes" / path, time.monotonic() + 120
        while run.poll() is None and time.monotonic() < end:
            text = path.read_text() if path.exists() else ""
            if len(re.findall("^end=", text, re.M)) >= times:
                return text
            time.sleep(0.1)
        return ""

    def execute(node, program):
        return output_of([*gossipnet, "exec", name, node, "--", program, "-"])

    seen = {f"empty {kind}": read(f"empty/tmp/{kind}") for kind in ("command", "client")}
    for node in ("plain", "prepared"):
        (result / f"nodes/{node}/tmp/probe").unlink(missing_ok=True)  # It may be older than the IPC objects.
        seen |= {f"{node} {kind}": read(f"{node}/tmp/{kind}") for kind in ("command", "client", "probe")}
        seen |= {f"{node} program": read(f"{node}/output"),
                 f"{node} restarted program": read(f"{node}-restarted/output", 2),
                 f"{node} exec": execute(node, WORK / "observe"),
                 f"{node} container program": read(f"{node}-container/output"),
                 f"{node} container exec": execute(f"{node}-container", "observe")}
    run.terminate()
    errors = run.communicate()[1]
    case(f"{who}: the run lasts until it is stopped", re.fullmatch("gossipnet: interrupted.*\n", errors),
         errors)
    case(f"{who}: /dev/shm is in the result", (result / "nodes/plain/shm/observe").exists())
    return {f"{who} {process}": parse(text) for process, text in seen.items()}


def compare(process, seen, machine, used):
    unexplained = []
    for name, value in seen.items():
        if value == machine[name]:
            continue
        rules = {rule for rules in RULES.values() for rule in rules
                 if re.fullmatch(rule[0], name) and re.fullmatch(rule[1], value.strip())
                 and re.search(rule[2], process)}
        used |= rules
        if not rules:
            unexplained.append(f"{name}: {value.strip()!r} instead of {machine[name].strip()!r}")
    case(f"{process}: differs only as intended", "end" in seen and not unexplained,
         "; ".join(unexplained) or "it observed nothing")


def main():
    if os.getuid():
        skip("needs root")
    if sys.argv[1:] != ["--in-namespaces"]:
        sys.exit(subprocess.call(["unshare", "--mount", "--ipc", "--uts", sys.argv[0], "--in-namespaces"]))
    WORK.chmod(0o755)
    shutil.copy(GN, WORK / "gossipnet")
    shutil.copy(Path(os.environ.get("GN_TOOLS", TOP / "build/plain/tests/tools")) / "observe", WORK)
    del os.environ["XDG_CACHE_HOME"]
    subprocess.run(["sh", "-ec", MACHINE], cwd=WORK, check=True)
    subprocess.run([TOP / "tests/tools/make-image.py", "--program", WORK / "observe", "--cmd", "observe",
                    "image.tar"], cwd=WORK, check=True, stdout=subprocess.DEVNULL)
    as_root, as_user, used = outside([]), outside(NOBODY), set()
    for who in STARTERS:
        shutil.rmtree(WORK / "home", ignore_errors=True)
        (WORK / "home").mkdir()
        if who != "root":
            os.chown(WORK / "home", 65534, 65534)
        for process, seen in inside(who).items():
            is_root = who != "user" and re.search("(plain|prepared) exec", process)
            compare(process, seen, as_root if is_root else as_user, used)
    for heading, rules in RULES.items():
        unused = [rule for rule in rules if rule not in used and rule[0] not in OPTIONAL]
        case(f"{heading}: observed", not unused, unused)
    page = (TOP / "man/gossipnet-programs.5").read_text()
    section = page.partition(".Ss Differences from a machine")[2].partition("\n.Ss ")[0]
    listed = re.findall(r"^\.It (.+)", section, re.M)
    case("the manual lists these differences", listed == list(RULES), listed)
    finish()


main()
