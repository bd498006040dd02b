"""Notation, Ed25519 and page trees, written from docs/spec/ alone. They share no code with the product."""

import functools
import hashlib
import pathlib
import re

# ---- the page ----


def examples(paths):
    """label -> list of byte strings, in order of appearance, from all pages under the folders `paths`."""
    pages = [page for path in paths for page in sorted(pathlib.Path(path).rglob("*.md"))]
    text = "".join(page.read_text(encoding="utf-8") for page in pages)
    found = {}
    for block in re.findall(r"<!-- begin example \w+ -->\n```\n(.*?)```\n", text, re.DOTALL):
        label = None
        for line in block.splitlines():
            if line.startswith("  "):
                found[label][-1] += bytes.fromhex(line.strip())
            else:
                label = line
                found.setdefault(label, []).append(b"")
    return found


# ---- notation ----


def digest(*parts):
    return hashlib.blake2b(b"".join(parts), digest_size=32).digest()


def uint(value, bytes_count):
    return value.to_bytes(bytes_count, "little")


def uleb(value):
    out = b""
    while True:
        low, value = value & 0x7F, value >> 7
        out += bytes([low | (0x80 if value else 0)])
        if not value:
            return out


def vec(items):
    return uleb(len(items)) + b"".join(items)


# ---- Ed25519 (RFC 8032), slowly ----

P = 2**255 - 19
L = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, P - 2, P) % P


def add(a, b):
    x, y = a
    u, v = b
    t = D * x * u * y * v % P
    inverse = pow((1 + t) * (1 - t), -1, P)
    return ((x * v + u * y) * (1 - t) * inverse % P, (y * v + x * u) * (1 + t) * inverse % P)


@functools.cache
def double(point):
    return add(point, point)


def multiply(scalar, point):
    result = (0, 1)
    while scalar:
        if scalar & 1:
            result = add(result, point)
        point = double(point)
        scalar >>= 1
    return result


def recover_x(y, sign):
    xx = (y * y - 1) * pow(D * y * y + 1, P - 2, P) % P
    x = pow(xx, (P + 3) // 8, P)
    if (x * x - xx) % P:
        x = x * pow(2, (P - 1) // 4, P) % P
    assert (x * x - xx) % P == 0
    return P - x if x & 1 != sign else x


BASE_Y = 4 * pow(5, P - 2, P) % P
BASE = (recover_x(BASE_Y, 0), BASE_Y)


def pack(point):
    return uint(point[1] | (point[0] & 1) << 255, 32)


def hash_scalar(*parts):
    return int.from_bytes(hashlib.sha512(b"".join(parts)).digest(), "little")


def expand(seed):
    h = hashlib.sha512(seed).digest()
    scalar = int.from_bytes(h[:32], "little") & (2**254 - 8) | 2**254
    return scalar, h[32:]


@functools.cache
def public_key(seed):
    return pack(multiply(expand(seed)[0], BASE))


@functools.cache
def sign(seed, scope, message_digest):
    message = bytes([scope, 0, 1]) + message_digest
    scalar, prefix = expand(seed)
    r = hash_scalar(prefix, message) % L
    point = pack(multiply(r, BASE))
    s = (r + hash_scalar(point, public_key(seed), message) * scalar) % L
    return point + uint(s, 32)


# ---- pages ----


def page_tree(content):
    """All pages, content first, and the root."""
    chunks = [content[i : i + 4000] for i in range(0, len(content), 4000)]
    pages = [b"\0" + len(chunk).to_bytes(4, "big") + chunk for chunk in chunks]
    level = [digest(page) for page in pages]
    while len(level) > 1:
        groups = [level[i : i + 121] for i in range(0, len(level), 121)]
        above = [b"".join(b"\0" + hash_ for hash_ in group) for group in groups]
        above = [b"\1" + len(body).to_bytes(4, "big") + body for body in above]
        pages += above
        level = [digest(page) for page in above]
    return pages, level[0]
