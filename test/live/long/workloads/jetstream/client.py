"""The client of jetstream.test.ts, which runs in a member. It speaks just enough of NATS's protocol for requests."""

import base64
import json
import os
import socket
import sys
import time
import uuid

STREAMS = ["a", "b", "c", "d"]


class Connection:
    def __init__(self, user):
        self.socket = socket.create_connection(("127.0.0.1", 4222), timeout=2)
        self.buffer = b""
        self.inbox = f"_INBOX.{uuid.uuid4().hex}"
        login = json.dumps({"user": user, "pass": user, "verbose": False})
        self.socket.sendall(f"CONNECT {login}\r\nSUB {self.inbox}.* 1\r\n".encode())

    def line(self):
        while b"\r\n" not in self.buffer:
            self.buffer += self.socket.recv(65536) or sys.exit("the server has hung up")
        line, self.buffer = self.buffer.split(b"\r\n", 1)
        return line.decode()

    def request(self, subject, body=""):
        """Returns None for an error, and if no answer comes."""
        reply = f"{self.inbox}.{uuid.uuid4().hex}"
        text = json.dumps(body) if body != "" else ""
        self.socket.sendall(f"PUB {subject} {reply} {len(text)}\r\n{text}\r\n".encode())
        try:
            while not (line := self.line()).startswith(f"MSG {reply} "):
                if line == "PING":
                    self.socket.sendall(b"PONG\r\n")
            answer = json.loads(self.line())
        except TimeoutError:
            return None
        return None if "error" in answer else answer

    def insist(self, subject, body=""):
        for _ in range(60):
            if answer := self.request(subject, body):
                return answer
            time.sleep(0.5)
        sys.exit(f"no answer to {subject}")


def create():
    nats = Connection("app")
    for name in STREAMS:
        nats.insist(f"$JS.API.STREAM.CREATE.{name}", {"name": name, "subjects": [name], "num_replicas": 3})


def write():
    """Prints the stream, the sequence number and the value of each acknowledged write, until /store/stop exists."""
    nats = Connection("app")
    value = 0
    while not os.path.exists("/store/stop"):
        value += 1
        if ack := nats.request(STREAMS[value % len(STREAMS)], value):
            print(ack["stream"], ack["seq"], value, flush=True)
        time.sleep(0.05)


def read():
    nats = Connection("app")
    for name in STREAMS:
        for number in range(1, nats.insist(f"$JS.API.STREAM.INFO.{name}")["state"]["last_seq"] + 1):
            message = nats.insist(f"$JS.API.STREAM.MSG.GET.{name}", {"seq": number})["message"]
            print(name, number, base64.b64decode(message["data"]).decode())


def peers(nats, name):
    """Whether each server of a stream has all of its messages."""
    cluster = nats.insist(f"$JS.API.STREAM.INFO.{name}")["cluster"]
    followers = {replica["name"]: replica["current"] for replica in cluster.get("replicas", [])}
    return {**followers, cluster.get("leader", ""): "leader" in cluster}


def replicas():
    nats = Connection("app")
    print(json.dumps([sorted(peer for peer, is_current in peers(nats, name).items() if is_current) for name in STREAMS]))


def leave():
    """The leaveCommand: moves this server's replicas to others, and takes it out of the cluster."""
    me = socket.gethostname()
    nats = Connection("app")
    for name in STREAMS:
        while me in (found := peers(nats, name)) or sum(found.values()) < 3:
            if me in found and all(found.values()):
                nats.request(f"$JS.API.STREAM.PEER.REMOVE.{name}", {"peer": me})
            time.sleep(1)
    Connection("admin").insist("$JS.API.SERVER.REMOVE", {"peer": me})


{"create": create, "write": write, "read": read, "replicas": replicas, "leave": leave}[sys.argv[1]]()
