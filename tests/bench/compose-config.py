#!/usr/bin/env python3
"""Compare gossipnet's reading of Compose files with that of `docker compose config`, field by field.

usage: compose-config.py DIRECTORY      each subdirectory has a compose.yaml and the files that it names
       compose-config.py --random N     N generated projects, with the seeds 0 to N - 1

The variable COMPOSE names the command of Docker Compose v2 (default: docker compose), and GN names gossipnet.
For a directory, the report also says whether `gossipnet validate` accepts each file. Neither program contacts
Docker or a registry. The exit status is 1 if a project that Compose accepts is read differently.
"""
import collections
import json
import os
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path

COMPOSE = os.environ.get("COMPOSE", "docker compose").split()
GN = os.path.abspath(os.environ.get("GN", Path(__file__).parents[2] / "gossipnet"))
ENVIRONMENT = {"PATH": os.environ["PATH"], "HOME": os.environ.get("HOME", "/"), "SET": "set", "EMPTY": ""}
NANOSECONDS = {"ns": 1, "µs": 1e3, "ms": 1e6, "s": 1e9, "m": 60e9, "h": 3600e9}
DURATIONS = {"interval", "timeout", "start_period", "start_interval", "stop_grace_period", "delay", "window",
             "monitor"}
FREE_FORM = {"environment", "args", "labels", "sysctls", "annotations", "options", "driver_opts"}


def run(command, directory):
    """Return the output of a command and None, or None and its error message."""
    done = subprocess.run(command, cwd=directory, env=ENVIRONMENT, capture_output=True, text=True,
                          timeout=120)
    if not done.returncode:
        return done.stdout, None
    errors = [line for line in done.stderr.splitlines() if line and "warning" not in line] or ["no message"]
    return None, errors[0].replace(f"{directory}/", "")


def fields(value, path=()):
    """Yield the path and text of each field, without the differences that concern only the printing."""
    key, free = path[-1] if path else "", len(path) > 1 and path[-2] in FREE_FORM
    if str(key).startswith("x-") and not free:
        return
    if len(path) in (2, 4) and path[-2] in ("services", "networks", "volumes", "depends_on"):
        yield path, "present"
    if isinstance(value, dict):
        for name, child in value.items():
            yield from fields(child, path + (name,))
    elif isinstance(value, list):
        if key in ("ports", "extra_hosts"):  # Compose sorts them
            value = sorted(value, key=lambda item: sorted(fields(item)))
        if key in ("command", "entrypoint"):
            yield path, f"{len(value)} words"
        for i, child in enumerate(value):
            yield from fields(child, path + (i,))
    elif free or isinstance(key, int):
        yield path, value
    elif key in DURATIONS:
        parts = re.findall(r"([\d.]+)(\D+)", value)
        yield path, round(sum(float(n) * NANOSECONDS[unit] for n, unit in parts))
    elif value not in (None, "", 0, "0"):  # Compose omits most zero values, such as false
        yield path, str(value)


def differences(theirs, ours):
    # Compose escapes dollar signs, so that its output can be read again.
    theirs, ours = dict(fields(json.loads(theirs.replace("$$", "$")))), dict(fields(json.loads(ours)))
    return [f"{'.'.join(map(str, path))}: Compose {theirs.get(path, '-')!r}, "
            f"gossipnet {ours.get(path, '-')!r}"
            for path in {**theirs, **ours} if theirs.get(path, ()) != ours.get(path, ())]


def compare(directory):
    """Return the verdict on a project, and the lines that explain it."""
    theirs, their_error = run(COMPOSE + ["config", "--format", "json"], directory)
    ours, our_error = run([GN, "import", "--model", "compose.yaml"], directory)
    if their_error and our_error:
        return "refused by both", [f"Compose: {their_error}", our_error]
    if their_error:
        return "refused by Compose only", [their_error]
    lines = [our_error] if our_error else differences(theirs, ours)
    return "DIFFERENT" if lines else "same", lines[:10]


class Generator:
    """Writes a random project with anchors, tags, variables, `extends`, `include` and an override file."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def pick(self, *choices):
        return self.random.choice(choices)

    def some(self, choices, most=3):
        return self.random.sample(choices, self.random.randint(1, min(most, len(choices))))

    def template(self, depth=0):
        name = self.pick("SET", "EMPTY", "UNSET", "A", "B", "COMPOSE_PROJECT_NAME")
        parts = ["x", "a b", "$$", "$$SET", "-", ":", "$ ", "$1", "{y}", f"${name}", f"${{{name}}}",
                 "${SET:?no}"]
        if depth < 2:
            signs = self.some([":-", "-", ":+", "+"])
            parts += [f"${{{name}{sign}{self.template(depth + 1)}}}" for sign in signs]
        return "".join(self.some(parts))

    def scalar(self):
        return self.pick(json.dumps(self.template()), self.pick(
            "true", "False", "yes", "off", "~", "1.10", "1.0", "010", "0x1F", "0o17", "1_000", "1e3", "-0.5",
            "09", "1234567.5", "0.00001", "1.2.3", "22:22", "+1", ".5", "''", "!!str 010",
            "99999999999999999999", "!override null", "!override 1.10"))

    def variables(self):
        names = self.some(["A", "B", "C", "SET", "UNSET"])
        if self.pick(True, False):
            return "{" + ", ".join(f"{name}: {self.scalar()}" for name in names) + "}"
        return json.dumps([name + self.pick("", "=", "=" + self.template()) for name in names])

    def assignment(self, name):
        text = self.template()
        value = self.pick(text, text + " # note", f"'{text}'", f'"{text}" # note', r'"a\n\t\"\\\$SET\q"',
                          r"'it\'s\n'", '"two\nlines"', "a#b", "")
        return self.pick("", "export ", "  ", "# note\n") + name + self.pick("=", " = ", ": ") + value

    def dotenv(self):
        lines = [self.assignment(name) for name in self.some(["A", "B", "C", "SET"], 4)]
        return "".join(line + self.pick("\n", "\r\n") for line in lines + [self.pick("", "EMPTY", "UNSET")])

    def settings(self):
        def entries(*choices):
            return "[" + ", ".join(self.some(choices)) + "]"
        return {
            "environment": self.variables(), "labels": self.variables(), "sysctls": "[net.a=1]",
            "hostname": json.dumps(self.template()), "env_file": self.pick("one.env", "[two.env, one.env]"),
            "command": self.pick("[]", "''", json.dumps(f"a 'b c' \\d \"{self.template()}\""), "a; b"),
            "ports": entries("80", "'81:80'", "'81:80/udp'", "'127.0.0.1::53'", "'[::1]:90-91:80-81'",
                             "'7-9:5'", "{target: 80, published: '81', name: web}"),
            "volumes": entries("/a", "data:/a/", "'./x:/b:ro,z'", "'~/y:/b'", "'../z:/c:rshared'",
                               "data:/d:nocopy",
                               "{type: tmpfs, target: /c, tmpfs: {size: 1.5m, mode: 01777}}"),
            "networks": self.pick(entries("front", "back", "default"),
                                  f"{{back: {{aliases: {entries('p', 'q')}}}}}"),
            "depends_on": self.pick("[db]", "{db: {condition: service_healthy, required: false}}",
                                    "{db: {condition: service_started, restart: true}}"),
            "links": entries("db", "'db:sql'"),  "cap_add": entries("NET_ADMIN", "CHOWN"),
            "healthcheck": self.pick("{test: exit 0, interval: 1m1.5s}",
                                     "{test: [CMD, a], retries: '${N:-2}'}"),
            "build": self.pick("./app", f"{{args: {self.variables()}}}", "{context: .., dockerfile: D}"),
            "ulimits": self.pick("{nofile: 5}", "{nofile: {soft: 1, hard: '2'}, memlock: -1}"),
            "extra_hosts": self.pick(entries("'h:10.0.0.1'", "'g=[::1]'"), "{h: 10.0.0.2}"),
            "logging": self.pick("{driver: local, options: {a: 1}}", "{driver: none}", "{options: {b: c}}"),
            "tmpfs": self.pick("/t", entries("/t", "/u")),
            "dns": self.pick("10.0.0.1", "['${UNSET}', 10.0.0.2]"),
            "devices": entries("/dev/a", "'/dev/b:/dev/a:r'"), "expose": entries("80", "81/udp"),
            "secrets": entries("key", "{source: key, target: k, mode: 0440}"), "configs": entries("conf"),
            "shm_size": self.pick("1g", "2 MiB", "100", "3kb"),
            "tty": self.pick("true", "'no'", "'${UNSET:-on}'"),
        }

    def service(self, *fixed, tags=("",)):
        chosen = self.some(list(self.settings().items()), 9)
        lines = [line for line in fixed if line] + [f"{key}: {self.pick(*tags)} {y}" for key, y in chosen]
        return "".join(f"\n    {line}" for line in lines) + "\n"

    def write(self, directory):
        tags = ("", "", "", "", "!reset", "!override")
        base = self.pick("", "extends: one", "extends: {file: sub/base.yaml, service: base}")
        files = {
            "compose.yaml": self.pick("", "name: My.${A:-app}\n") + f"x-a: &a{self.service('image: a')}"
            f"x-b: &b{self.service('image: b')}services:\n  db: {{image: db}}\n"
            f"  one:{self.service(self.pick('<<: *a', '<<: [*b, *a]'))}"
            f"  two:{self.service('image: two', base, tags=tags)}"
            f"  three:{self.service('image: three', 'profiles: [extra]')}"
            "networks: {front: , back: {name: b}}\nvolumes: {data: }\nsecrets: {key: {file: ./key}}\n"
            "configs: {conf: {content: 'a $SET'}}\n" + self.pick("", "include: [sub/more.yaml]\n"),
            "compose.override.yaml": "---\n".join(
                f"services:\n  {name}:{self.service(tags=tags)}" for name in self.some(["one", "two"])),
            "sub/base.yaml": f"services:\n  base:{self.service()}",
            "sub/more.yaml": f"services:\n  more:{self.service('image: more')}",
            ".env": self.dotenv() + self.pick("", "COMPOSE_PROFILES=a,extra\n", "COMPOSE_PROJECT_NAME=p\n"),
            **{name: self.dotenv() for name in "one.env two.env sub/one.env sub/two.env".split()},
            "sub/.env": "SET=hidden\nN=3\n",
        }
        (directory / "sub").mkdir(parents=True)
        for name, text in files.items():
            (directory / name).write_text(text)
        return directory


def report(directories, validate):
    counts = collections.Counter()
    for directory in directories:
        verdict, lines = compare(directory)
        if validate and verdict == "same":
            error = run([GN, "validate", "compose.yaml"], directory)[1]
            verdict, lines = ("same, refused by validate", [error]) if error else ("same, valid", [])
        counts[verdict] += 1
        if validate or verdict != "same":
            print(f"{directory.name}: {verdict}", *(line[:240] for line in lines), sep="\n    ", flush=True)
    print("; ".join(f"{n} {verdict}" for verdict, n in counts.most_common()))
    return 1 if counts["DIFFERENT"] or not counts else 0


def main(arguments):
    if len(arguments) == 2 and arguments[0] == "--random":
        with tempfile.TemporaryDirectory() as top:
            return report((Generator(i).write(Path(top) / f"seed-{i}") for i in range(int(arguments[1]))),
                          False)
    if len(arguments) != 1 or not os.path.isdir(arguments[0]):
        sys.exit(__doc__)
    return report(sorted(path.parent for path in Path(arguments[0]).resolve().glob("*/compose.yaml")), True)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
