# SPDX-License-Identifier: MIT
"""Requests to etcd's JSON gateway, whose keys and values are in base64."""
import json
import os
from contextlib import closing
from http.client import HTTPConnection, HTTPException, HTTPResponse
from typing import Any

Json = dict[str, Any]
ERRORS = (OSError, HTTPException, json.JSONDecodeError)
FIXED = os.environ.get("FIXED") == "true"


def post(member: str, path: str, request: Json, timeout: float) -> HTTPResponse:
    connection = HTTPConnection(member, 2379, timeout=timeout)
    connection.request("POST", "/v3/" + path, json.dumps(request), {"Connection": "close"})
    return connection.getresponse()


def call(member: str, path: str, request: Json, timeout: float = 1) -> Json:
    """Return the reply, or raise one of ERRORS."""
    with closing(post(member, path, request, timeout)) as response:
        reply: Json = json.loads(response.readline())
    reply = reply.get("result", reply)  # the wrapper of a streaming call
    if "header" not in reply:
        raise HTTPException(reply)
    return reply
