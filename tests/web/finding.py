#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The report of a failed run leads with its finding, and shows what happened around the witness."""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from browser import Page, finish, gossipnet, has, same  # noqa: E402
from cases import WORK  # noqa: E402
from records import client, conclude, record  # noqa: E402

ROWS = """REPLACE INTO meta VALUES('backend', 'live'), ('verdict', 'invalid'), ('finding', '%s'),
        ('finding_repeats', 'it fails in 10 of 10 repeats');
    INSERT INTO lost_write VALUES(1, 2e9, 2e9, 1, 'v7');
    INSERT INTO output VALUES(1, 2.5e9, 'stdout', '<b>bold</b>'), (1, 11e9, 'stdout', 'goodbye');"""

for title, banners in ("longest outage at most 100ms", 1), ("lost writes at most 0", 0):
    result = WORK / str(banners)
    record(result, [client(down=(2, 3))], writes=(180, 1, 0), sql=ROWS % title)
    record(result / "baseline")
    conclude("max_outage: 100ms}, {max_lost_writes: 0", result)
    gossipnet("report", str(result))
    with Page(f"file://{result}/report.html") as page:
        has("the finding comes first", page.texts("#headline .verdict")[0], f'The check "{title}" failed')
        has("with its repeats", page.one("#finding").text, "it fails in 10 of 10 repeats")
        same("only a bound on time is distrusted", page.one("#headline").text.count("do not trust"), banners)
        page.until(lambda: page.all("#overview svg"))
        has("a picture shows the witness", page.one("#overview").text,
            "an outage of" if banners else "write of v7")
        same("other results are folded", [p for p in page.all("#headline .figure") if p.is_displayed()], [])
        lines = "#course [data-source=output] mark + bdi"
        same("new output is marked, and stays text", page.texts(lines), ["<b>bold</b>"])
        if not banners:
            page.one("#course input").click()
            same("omitted entries can be shown", page.texts(lines), ["<b>bold</b>", "goodbye"])
finish()
