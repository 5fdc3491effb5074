#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The README shows the real files, commands and output, and every link in the documentation resolves."""
import re
import shlex
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import GN, TOP, WORK, case, finish, gn  # noqa: E402

FENCE = re.compile(r"^```(\w*).*?\n(.*?)^```$", re.M | re.S)
blocks = FENCE.findall((TOP / "README.md").read_text())
(WORK / "topo").symlink_to(TOP / "topo")

first, excerpt = (text for language, text in blocks if language == "yaml")
case("the first topology is all of topo/quickstart.yaml",
     first == re.sub(r"\A(#.*\n)*", "", (TOP / "topo/quickstart.yaml").read_text()))
case("the second is part of topo/etcd.yaml", excerpt in (TOP / "topo/etcd.yaml").read_text())


def argument_exists(words):
    """A replay names the result of an earlier run in virtual time. The other commands name a file."""
    if words[1] == "replay":
        return ["./gossipnet", "run", f"topo/{words[2]}.yaml", "--virtual-time"] in commands
    return (TOP / words[2]).is_file()


def check_command(words, shown):
    """Check a command of the README. @shown has the lines of its output there."""
    name = " ".join(words)
    words = words[words[0] == "sudo":]
    if words[0] == "make":
        rules = "".join(path.read_text() for path in [TOP / "Makefile", *TOP.glob("mk/*.mk")])
        case(f"{name}: the target exists", re.search(rf"^{words[1]}:", rules, re.M))
    elif words[:2] == ["./gossipnet", "study"]:
        done = subprocess.run([GN, *words[1:]], cwd=WORK, stderr=subprocess.STDOUT, stdout=subprocess.PIPE,
                              text=True, check=False)
        case(f"{name}: the output is real", shown and "\n".join(shown) in done.stdout, done.stdout)
    else:
        known = re.findall(r"--[a-z-]+", gn(words[1], "--help").stdout)
        case(f"{name}: the command, its file and its options exist",
             words[0] == "./gossipnet" and known and argument_exists(words)
             and all(word in known for word in words if word.startswith("--")))
    if words[-1] == "topo/quickstart.yaml":
        # The times of a live run vary, so only the form of its summary is compared with a simulation.
        simulated = gn("sim", words[-1]).stdout.splitlines()[:len(shown)]
        forms = [[re.sub(r" +[\d.]+ m?s", " TIME", line) for line in lines] for lines in (shown, simulated)]
        case(f"{name}: the summary has this form", shown and forms[0] == forms[1], simulated)


commands = []
for language, text in blocks:
    if language == "sh":
        text = re.sub(r"^(?=.)", "$ ", text, flags=re.M)
    for part in re.split(r"^\$ ", text, flags=re.M)[1:]:
        command, *output = part.splitlines()
        commands.append(shlex.split(command, comments=True))
        check_command(commands[-1], [line for line in output if line != "..."])
case("the README begins with the quick start", [" ".join(words) for words in commands[:4]]
     == ["sudo make demo", "sudo make check", "sudo ./gossipnet run topo/quickstart.yaml", "make plot"])


def prose(page):
    return FENCE.sub("", page.read_text())


def anchors(page):
    """Return the anchors that GitHub gives to the headings of @page."""
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            for title in re.findall(r"^#+ (.*)", prose(page), re.M)}


broken = []
for page in [*TOP.glob("*.md"), *TOP.glob("docs/**/*.md"), TOP / "topo/README.md"]:
    for path, anchor in re.findall(r"\]\((?!https?:)([^)#]*)#?([^)]*)\)", prose(page)):
        target = page.parent / path if path else page
        if not target.exists() or anchor and anchor not in anchors(target):
            broken.append(f"{page.relative_to(TOP)}: {path}#{anchor}")
case("every link and anchor resolves", not broken, broken)
index = (TOP / "topo/README.md").read_text()
unlisted = [path.name for path in TOP.glob("topo/*.yaml") if f"]({path.name})" not in index]
case("the index of topo/ lists every example", not unlisted, unlisted)
finish()
