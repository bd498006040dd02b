"""replica_user.py URL STOP_FILE: writes, reads back without waiting, and follows the chain, until the file exists.
It fails at a stale read, a gap or a repeat."""

import os
import sys
import threading
import time

from dsn import Network, Unreachable, Unsure

URL, STOP_FILE = sys.argv[1:]
LAST = f"last {os.getpid()}".encode()


def served(read, *arguments):
    """On an overloaded machine HAProxy can be without a ready replica. That is no stale read."""
    while True:
        try:
            return read(*arguments)
        except Unreachable as failure:
            if "503 Service Unavailable" not in str(failure):
                raise
        time.sleep(0.5)


def write():
    network, written, number, newest = Network(URL, timeout=120), {}, 0, 0
    while not os.path.exists(STOP_FILE):
        number += 1
        data = f"{os.getpid()} {number}".encode()
        try:
            receipt = network.submit(data)
        except Unsure:  # its replica was killed
            continue
        written[data] = receipt.preblock
        for _ in range(3):
            assert [place.preblock for place in served(network.find, receipt.hash).places] == [receipt.preblock]
        for _ in range(3):
            index = served(network.ask, "/v1/status", lambda status: status["archive"]["last"], 0)
            assert index >= newest, f"pre-block {index} after {newest}"
            newest = index
        print("read back", flush=True)
    network.submit(LAST)
    return written


def follow(followed):
    for index, preblock in enumerate(Network(URL, timeout=120).follow(), 1):
        assert preblock.index == index
        for data in preblock.transactions:
            assert data not in followed, f"{data} came twice"
            followed[data] = index
        if LAST in followed:
            return


def main():
    followed = {}
    follower = threading.Thread(target=follow, args=[followed], daemon=True)
    follower.start()
    written = write()
    follower.join()
    assert LAST in followed
    assert written.items() <= followed.items()


main()
