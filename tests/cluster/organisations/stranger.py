#!/usr/bin/env python3
"""stranger.py SECONDS HOST...: floods each of the guide's ports that it can reach on these hosts of a test's own
network, until it is killed or the time is over. It prints those ports first."""

import contextlib
import http.client
import os
import pathlib
import socket
import ssl
import sys
import threading
import time
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3]))
from tests.lib.http2_floods import ATTACKS, DATA, END_HEADERS, END_STREAM, HEADERS, JUNK, SETTINGS, call_headers, frame

MESH, GRPC, WEB = (64010, 64013), (64001, 64011, 64012), (8080, 8090, 8932, 8942, 64000, 64014)
IDLE_CONNECTIONS = 200


def junk_call(stream):
    message = b"\0" + (2 + len(JUNK)).to_bytes(4, "big") + b"\x0a" + bytes([len(JUNK)]) + JUNK
    headers = call_headers("/narwhal.Transactions/SubmitTransaction")
    return frame(HEADERS, END_HEADERS, stream, headers) + frame(DATA, END_STREAM, stream, message)


def submit_one(_, sock):
    sock.sendall(junk_call(1))
    answer = b""
    while b"grpc-status" not in answer and (data := sock.recv(1 << 16)):
        answer += data


def submit_junk(_, sock):
    sock.sendall(b"".join(map(junk_call, range(1, 400, 2))))
    sock.recv(1 << 16)


def grpc_attack(attack):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(["h2"])

    def run(stranger, place, seconds=2):
        with context.wrap_socket(socket.create_connection(place, seconds)) as sock:
            sock.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0))
            attack(stranger, sock)
    return run


def noise(_, place):
    with socket.create_connection(place, 2) as sock:
        sock.sendall(b"DSN\x02" + os.urandom(32) + (1 << 18).to_bytes(4, "big") + os.urandom(1 << 18))


def hold_connections(_, place):
    with contextlib.ExitStack() as stack:
        for _ in range(IDLE_CONNECTIONS):
            stack.enter_context(socket.create_connection(place, 2)).sendall(b"G")
        time.sleep(3)


def post_junk(_, place):
    with contextlib.closing(http.client.HTTPConnection(*place, timeout=5)) as connection:
        for path in ["/v1/transactions", "/broadcast", "/"] * 20:
            connection.request("POST", path, JUNK + os.urandom(2000))
            connection.getresponse().read()


def repeat(attack, place, ends):
    stranger = types.SimpleNamespace(ends=ends, count=0)
    while time.monotonic() < ends:
        with contextlib.suppress(OSError, http.client.HTTPException):
            attack(stranger, place)
        time.sleep(0.05)


def attacks_on(port):
    calls = submit_junk, *ATTACKS.values()
    own = [noise] if port in MESH else map(grpc_attack, calls) if port in GRPC else [post_junk] * 4
    return [hold_connections, *own]


def is_open(place):
    with socket.socket() as probe:
        return probe.connect_ex(place) == 0


def main():
    seconds, *hosts = sys.argv[1:]
    places = [(host, port) for host in hosts for port in sorted(MESH + GRPC + WEB) if is_open((host, port))]
    for place in places:  # before the proxy blocks this address
        if place[1] in GRPC:
            grpc_attack(submit_one)(None, place, seconds=60)
    print("reaches", *(f"{host}:{port}" for host, port in places), flush=True)
    ends = time.monotonic() + int(seconds)
    for place in places:
        for attack in attacks_on(place[1]):
            threading.Thread(target=repeat, args=(attack, place, ends), daemon=True).start()
    time.sleep(int(seconds))


if __name__ == "__main__":
    main()
