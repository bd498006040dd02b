"""The public calls of libdsn, for clients.py. Its URL is that of the pre-blocks and that of the transactions."""

import ctypes
import secrets
from typing import Any

from scripts.bench.client_calls import LARGE_BYTES, Calls

COMMITTED, TIMEOUT_MS = 3, 60_000


class Options(ctypes.Structure):
    _fields_ = (("committee_file", ctypes.c_char_p), ("preblock_urls", ctypes.c_char_p),
                ("transaction_urls", ctypes.c_char_p), ("tls", ctypes.c_bool), ("ca_file", ctypes.c_char_p),
                ("token_file", ctypes.c_char_p))


def libdsn_calls(url: str, given: dict[str, Any]) -> Calls:
    lib, options = ctypes.CDLL(given["library"]), Options(given["committee"].encode(), *url.encode().split())
    options.ca_file = given.get("ca_file", "").encode()
    error, result = ctypes.create_string_buffer(512), ctypes.create_string_buffer(256)  # larger than any `ret_` struct
    lib.dsn_next_transaction.restype = ctypes.c_bool

    def succeed(function: Any, *arguments: object) -> None:
        if function(*arguments, error) != 0:
            raise RuntimeError(error.value.decode())

    def opened(function: Any, *arguments: object) -> ctypes.c_void_p:
        handle = ctypes.c_void_p()
        succeed(function, ctypes.byref(handle), *arguments)
        return handle

    def submit(client: ctypes.c_void_p, size: int) -> None:
        data = secrets.token_bytes(32).ljust(size)
        succeed(lib.dsn_submit, client, result, data, ctypes.c_size_t(size), COMMITTED, TIMEOUT_MS)

    def submit_once() -> None:
        client = opened(lib.dsn_open, ctypes.byref(options))
        submit(client, 32)
        lib.dsn_close(client)

    def read(stream: ctypes.c_void_p, count: int) -> None:
        for _ in range(count):
            succeed(lib.dsn_next, stream, result, TIMEOUT_MS)
            while lib.dsn_next_transaction(stream, result):
                pass
        lib.dsn_get_position(result, stream)
        lib.dsn_stream_close(stream)

    def follow(size: str) -> ctypes.c_void_p:
        return opened(lib.dsn_follow, kept, ctypes.c_uint64(given[size]["preblock"] - 1))

    kept = opened(lib.dsn_open, ctypes.byref(options))
    read(follow("small"), 0)
    position = result.raw
    return {
        "dsn_open, dsn_close": lambda: lib.dsn_close(opened(lib.dsn_open, ctypes.byref(options))),
        "dsn_follow, 20 pre-blocks": lambda: read(follow("small"), given["followed"]),
        "dsn_resume, 20 pre-blocks": lambda: read(opened(lib.dsn_resume, kept, position), given["followed"]),
        "dsn_follow, 200 kB": lambda: read(follow("large"), 1),
        "dsn_open and one dsn_submit": submit_once,
        "dsn_submit, 32 B": lambda: submit(kept, 32),
        "dsn_submit, 200 kB": lambda: submit(kept, LARGE_BYTES),
    }
