# SPDX-License-Identifier: MIT
"""A client of `gossipnet proxy` that knows the protocol and nothing of the program."""
import base64
import json
import time
import uuid

import pika

PATIENCE = 120  # seconds


class Failure(Exception):
    """An answer whose header success is false."""


class Client:
    def __init__(self, port, user, password):
        self.connection = pika.BlockingConnection(pika.ConnectionParameters(
            "127.0.0.1", port, credentials=pika.PlainCredentials(user, password), heartbeat=0))
        self.channel = self.connection.channel()
        self.channel.confirm_delivery()
        self.queue = self.channel.queue_declare("", exclusive=True).method.queue
        self.answers = {}
        self.channel.basic_consume(self.queue, self._take, auto_ack=True)

    def _take(self, _channel, _method, properties, body):
        self.answers[properties.correlation_id] = properties, body

    def send(self, machine, method, body, **other_properties):
        """Returns what answer() takes. The body is bytes, or the arguments."""
        if not isinstance(body, bytes):
            body = json.dumps(body, default=lambda b: base64.b64encode(b).decode()).encode()
        properties = dict(reply_to=self.queue, correlation_id=str(uuid.uuid4()),
                          content_type="application/json", content_encoding="utf-8") | other_properties
        self.channel.basic_publish("mproxy", f"{machine}.{method}", body, pika.BasicProperties(**properties))
        return properties["correlation_id"]

    def answer(self, request):
        end = time.monotonic() + PATIENCE
        while request not in self.answers:
            if time.monotonic() > end:
                raise TimeoutError("no answer")
            self.connection.process_data_events(1)
        properties, body = self.answers.pop(request)
        assert (properties.content_type, properties.content_encoding) == ("application/json", "utf-8")
        result = json.loads(body.decode())
        if not {"true": True, "false": False}[properties.headers["success"]]:
            raise Failure(result)
        return result

    def call(self, machine, method, **arguments):
        return self.answer(self.send(machine, method, arguments))
