# SPDX-License-Identifier: MIT
import os
import subprocess
from collections.abc import Callable, Iterator

import pytest


def gossipnet(*words: str) -> str:
    return subprocess.check_output([os.environ["GOSSIPNET"], *words], text=True).strip()


@pytest.fixture
def net(request: pytest.FixtureRequest) -> Iterator[Callable[..., str]]:
    """Start the test with ready nodes, show it on the timeline, and end its faults afterwards."""
    gossipnet("await", "ready")
    gossipnet("mark", request.node.name)
    yield gossipnet
    gossipnet("fault", "clear")
    gossipnet("mark", "--end", request.node.name)
