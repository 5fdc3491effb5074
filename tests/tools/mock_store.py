#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A replica of a store of registers and sets, with bugs that can be switched on.

Usage: mock_store.py [PRIMARY] [BUG=FROM-TO]...

It serves HTTP on port 80 and lines of words on port 81, and prints "ready". With PRIMARY, it forwards each
request to that host, so a store without bugs is linearizable.

    GET /read/KEY            {"value": VALUE}, or 404      read KEY            200 VALUE, or 404
    GET /write/KEY/VALUE     200                           write KEY VALUE     200
    GET /cas/KEY/OLD/VALUE   200, or 412                   cas KEY OLD VALUE   200, or 412
    GET /add/KEY/VALUE       200                           add KEY VALUE       200
    GET /all/KEY             {"values": [VALUE, ...]}      all KEY             200 VALUE ...

A bug affects the requests number FROM to TO, counted from 1, so that it does not depend on the machine's
speed. Without TO it never ends, and without "=" it affects all requests. The first group goes by the number
in the change's $VALUE, because changes may overtake each other. The second counts this replica's reads.

    lose       acknowledge the change without applying it
    duplicate  add the value twice
    refuse     answer 503 without applying the change
    lie        answer 503, but apply the change
    drop       apply the change, and close the connection without a reply

    stale      repeat the first reply that this bug gave for the key
    hide       leave out a set's first value; say that a register has no value
    invent     return a long value with control characters that nobody wrote
    complain   answer with the status 200 and an error message
"""
import asyncio
import itertools
import json
import sys

PRIMARY = next((word for word in sys.argv[1:] if word.split("=")[0] not in
                "lose duplicate refuse lie drop stale hide invent complain".split()), None)
SPANS = [(word.partition("=")[0], *(word.partition("=")[2] or "1-").split("-")) for word in sys.argv[1:]]
INVENTED = "<b>'\"\x1b[31m\xe4" + "x" * 300
registers, sets, frozen, idle = {}, {}, {}, []
read_numbers = itertools.count(1)


def apply(function, key, *values):
    """Return the status and the values of the reply."""
    if function == "read":
        return (200, [registers[key]]) if key in registers else (404, [])
    if function == "all":
        return 200, list(sets.get(key, []))
    if function == "add":
        sets.setdefault(key, []).append(values[0])
    elif function == "write" or registers.get(key) == values[0]:
        registers[key] = values[-1]
    else:
        return 412, []
    return 200, []


async def execute(words):
    if not PRIMARY:
        return apply(*words)
    try:
        reader, writer = idle.pop() if idle else await asyncio.open_connection(PRIMARY, 81, limit=1 << 26)
        writer.write(" ".join(["forwarded", *words]).encode() + b"\n")
        status, *values = (await reader.readline()).decode().split()
    except (OSError, ValueError):
        return 502, []
    idle.append((reader, writer))
    return int(status), values


async def answer(words):
    """Return the status and the values of the reply; the values are None for an error message."""
    if words[0] == "forwarded":
        return apply(*words[1:])
    reads = words[0] in ("read", "all")
    number = next(read_numbers) if reads else int(words[-1].partition("x")[2]) + 1
    bugs = {bug for bug, first, last in SPANS if int(first) <= number <= int(last or number)}
    if not reads:
        if bugs & {"lose", "refuse"}:
            return 200 if "lose" in bugs else 503, []
        if "duplicate" in bugs:
            await execute(words)
        reply = await execute(words)
        if "drop" in bugs:
            raise ConnectionError
        return (503, []) if "lie" in bugs else reply
    status, values = await execute(words)
    if "stale" in bugs:
        status, values = frozen.setdefault(words[1], (status, values))
    if "hide" in bugs:
        status, values = 200 if words[0] == "all" else 404, values[1:]
    if "invent" in bugs:
        status, values = 200, (values if words[0] == "all" else []) + [INVENTED]
    return (200, None) if "complain" in bugs else (status, values)


async def serve_line(line, reader):
    status, values = await answer(line.split())
    return " ".join([str(status), *(["no leader"] if values is None else values)]) + "\n"


async def serve_http(line, reader):
    await reader.readuntil(b"\r\n\r\n")
    words = line.split()[1].split("/")[1:]
    status, values = await answer(words)
    body = json.dumps({"error": "no leader"} if values is None else {"values": values} if words[0] == "all"
                      else {"value": values[0]} if values else {})
    return f"HTTP/1.1 {status} -\r\nContent-Length: {len(body)}\r\n\r\n{body}"


def server(serve):
    async def serve_connection(reader, writer):
        try:
            while line := await reader.readline():
                writer.write((await serve(line.decode(), reader)).encode())
        except (OSError, EOFError):
            pass
        writer.close()
    return serve_connection


async def main():
    for port, serve in (80, serve_http), (81, serve_line):
        await asyncio.start_server(server(serve), "0.0.0.0", port, backlog=1024)
    print("ready", flush=True)
    await asyncio.Event().wait()


asyncio.run(main())
