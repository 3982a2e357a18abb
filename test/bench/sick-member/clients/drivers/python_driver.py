"""Runs the library named by the argument, etcd3 or etcd3gw. ../protocol.ts describes the input and output."""

import base64
import importlib
import json
import os
import sys
import threading
import time

library = importlib.import_module(sys.argv[1])
output_lock = threading.Lock()
applications = {}


def reply(command, kind, text=""):
    with output_lock:
        print(json.dumps({"id": command["id"], "kind": kind, "text": text}), flush=True)


def describe(error):
    detail = error.details() if hasattr(error, "details") else getattr(error, "detail_text", None)
    return f"{type(error).__name__}: {detail or error}"


class Application:
    """Has a method for each operation."""

    def __init__(self, command):
        host, port = command["endpoints"][0].split(":")
        self.client = library.client(host=host, port=int(port), timeout=command["deadlineMs"] / 1000)

    def put(self, command):
        self.client.put(command["key"], "value")

    def get(self, command):
        self.client.get(command["key"])

    def serializable_get(self, command):
        self.client.get(command["key"], serializable=True)

    def lease(self, command):
        lease = self.client.lease(command["ttlSeconds"])
        self.client.put(command["key"], "value", lease=lease)
        self.keep_alive(command, lease)

    def keep_alive(self, command, lease):
        """Neither library renews a lease by itself."""
        interval = command["ttlSeconds"] / 3
        started = time.monotonic()
        while True:
            time.sleep(max(0, started + interval - time.monotonic()))
            started = time.monotonic()
            try:
                lease.refresh()
            except Exception as error:
                reply(command, "warning", describe(error))


class GrpcApplication(Application):
    def watch(self, command):
        responses, _ = self.client.watch_response(command["key"])
        for response in responses:
            if not response.events:
                reply(command, "unrequested")
            for event in response.events:
                reply(command, "event", event.value.decode())

    def key_lock(self, command):
        if not self.client.lock(command["key"], ttl=command["ttlSeconds"]).acquire(timeout=None):
            raise RuntimeError("acquire returned False")


class GatewayApplication(Application):
    def watch(self, command):
        """The library passes on only events, so no application sees a response without any."""

        def on_event(event):
            reply(command, "event", event["kv"]["value"].decode())

        watcher = library.watch.Watcher(self.client, command["key"], on_event)
        # The library does not report the end of a watch, so wait for the thread that reads it.
        watcher._executor.shutdown(wait=True)

    def lock_service(self, command):
        self.wait_in_queue(command, "/lock/lock")

    def election_service(self, command):
        self.wait_in_queue(command, "/election/campaign")

    def wait_in_queue(self, command, path):
        lease = self.client.lease(command["ttlSeconds"])
        threading.Thread(target=self.keep_alive, args=(command, lease)).start()
        without_timeout = library.client(host=self.client.host, port=self.client.port)
        name = base64.b64encode(command["key"].encode()).decode()
        without_timeout.post(self.client.get_url(path), json={"name": name, "lease": lease.id})


def run(command):
    try:
        if command["operation"] == "connect":
            kind = {"etcd3": GrpcApplication, "etcd3gw": GatewayApplication}[library.__name__]
            applications[command["connection"]] = kind(command)
        else:
            getattr(applications[command["connection"]], command["operation"].replace("-", "_"))(command)
        reply(command, "done")
    except Exception as error:
        reply(command, "failed", describe(error))


for line in sys.stdin:
    threading.Thread(target=run, args=(json.loads(line),)).start()
# A normal exit would wait for the watches.
os._exit(0)
