#!/usr/bin/env python3
"""prove.py SIGNER EPOCH PROJECT VALUE [URL]: that a submission was counted. All but the epoch are in hex, as in the state.

Prints the way from its leaf to the epoch's root in the rollup: whoever has the root and these lines needs nothing else."""
import hashlib
import sys
import urllib.request


def digest(data):
    return hashlib.blake2b(data, digest_size=32).digest()


def read(url, name, epoch):
    with urllib.request.urlopen(f"{url}/state/value?path=/state/app/{name}/{epoch:016x}") as answer:
        return bytes.fromhex(answer.read().decode())


def main(signer, epoch, project, value, url="http://127.0.0.1:8080"):
    epoch = int(epoch)
    leaves, root = read(url, "leaves", epoch), read(url, "root", epoch)
    level = [leaves[at:at + 32] for at in range(0, len(leaves), 32)]
    node = digest(b"\0" + bytes.fromhex(signer) + epoch.to_bytes(8, "big") + bytes.fromhex(project + value))
    at = level.index(node)
    print(f"leaf  {node.hex()}")
    while len(level) > 1:
        if at ^ 1 < len(level):
            other = level[at ^ 1]
            print(f"{'left ' if at % 2 else 'right'} {other.hex()}")
            node = digest(b"\1" + (other + node if at % 2 else node + other))
        level = [digest(b"\1" + b"".join(level[i:i + 2])) if i + 1 < len(level) else level[i]
                 for i in range(0, len(level), 2)]
        at //= 2
    assert node == root
    print(f"root  {root.hex()}")


main(*sys.argv[1:])
