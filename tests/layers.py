#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""layers.py BUILD LAYER...: check that dependencies in src/ point only downward.

The layers are directories of src/, from the bottom up. Dependencies are #include lines and the symbols
that the object files in BUILD refer to. No directories may form a cycle, and neither may the modules of the
ACYCLIC directories. The CORE of a run reaches features only through their table. CONTRIBUTING.md must
describe every directory.
"""
import graphlib
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ACYCLIC = ("live/netlink/", "live/shaper/", "live/net/")
CORE = ("live/phases/", "live/roles/")
FEATURE_TABLE = "live/features/features"
# The parts of features that lie outside live/features, because supervisors or faults use them too.
FEATURE_PARTS = ("live/node/container/", "live/node/faults/", "live/node/exchange/", "live/disks/",
                 "live/net/services/", "live/faults/clock", "live/faults/disk", "live/faults/files",
                 "live/control/capture", "image/")


def symbols(*arguments):
    """Yield (name, is_defined) for each global symbol."""
    listing = subprocess.run(["nm", "-g", *arguments], check=True, capture_output=True, text=True).stdout
    for fields in map(str.split, listing.splitlines()):
        yield fields[-1], len(fields) == 3


def dependencies(build):
    """Yield (module, module that it uses, reason). A module is a path below src/ without its extension."""
    defined, used = {}, []
    for path in sorted(Path("src").rglob("*.[ch]")):
        module = str(path.relative_to("src").with_suffix(""))
        for header in re.findall(r'^#include "(?!gossipnet/)(.*)\.h"', path.read_text(), re.M):
            yield module, header, f"{path} includes {header}.h"
        compiled = build / path.with_suffix(".o")
        if path.suffix == ".c" and compiled.exists():
            for name, is_defined in symbols(compiled):
                if is_defined:
                    defined[name] = module
                else:
                    used.append((module, name))
    if not defined:
        sys.exit(f"there are no object files in {build}")
    for module, name in used:
        if name in defined:
            yield module, defined[name], f"src/{module}.c uses {name} of {defined[name]}.c"


def bypasses_feature_table(user, used):
    if used.startswith("live/features/"):
        return FEATURE_TABLE not in (user, used) and user.split("/")[:3] != used.split("/")[:3]
    return user.startswith(CORE) and used.startswith(FEATURE_PARTS)


def layer_errors(build, layers):
    def level(module):
        for directory in map(str, Path(module).parents):
            if directory in layers:
                return layers.index(directory)
        sys.exit(f"src/{module} is in none of the LAYERS of mk/lint.mk")

    directories, modules = {}, {}
    for user, used, reason in dependencies(build):
        if level(used) > level(user):
            yield f"{reason}, which is in a higher layer"
        if bypasses_feature_table(user, used):
            yield f"{reason}, which belongs to a feature; use a step of live/phases/feature.h"
        if Path(user).parent != Path(used).parent:
            directories.setdefault(Path(user).parent, {}).setdefault(Path(used).parent, reason)
        if user != used and user.startswith(ACYCLIC):
            modules.setdefault(user, {}).setdefault(used, reason)
    yield from cycle_errors(directories)
    yield from cycle_errors(modules)


def cycle_errors(graph):
    """graph[user][used] is the reason for a dependency."""
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1][::-1]
        yield "dependency cycle: " + " -> ".join(map(str, cycle))
        yield from (f"  {graph[user][used]}" for user, used in zip(cycle, cycle[1:]))


def map_errors():
    layout = Path("CONTRIBUTING.md").read_text().partition("### Outside")[0]
    described = set(re.findall(r"^\| `([a-z_/]+)` \|", layout, re.M))
    existing = {str(path.parent.relative_to("src")) for path in Path("src").rglob("*.*") if path.is_file()}
    yield from (f"CONTRIBUTING.md does not describe src/{name}" for name in sorted(existing - described))
    yield from (f"CONTRIBUTING.md describes the missing src/{name}" for name in sorted(described - existing))


def plugin_errors():
    """A protocol plugin needs only the public header and the functions that it declares."""
    header = Path("include/gossipnet/protocol.h").read_text()
    for example in sorted(Path("tests/plugin").glob("*.c")):
        with tempfile.NamedTemporaryFile() as plugin:
            subprocess.run(["cc", "-std=c11", "-pedantic", "-Wall", "-Wextra", "-Werror", "-Iinclude",
                            "-shared", "-fPIC", "-o", plugin.name, example], check=True)
            for name, _ in symbols("-u", plugin.name):
                if name.startswith("gn_") and not re.search(rf"\b{name}\(", header):
                    yield f"{example} uses {name}, which the public header does not declare"


errors = [*layer_errors(Path(sys.argv[1]), sys.argv[2:]), *map_errors(), *plugin_errors()]
sys.exit("\n".join(errors) or None)
