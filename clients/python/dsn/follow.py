"""Pre-blocks with their transactions, one after the other, from whichever observer has them."""

import contextlib
import re
import time
from binascii import unhexlify
from dataclasses import dataclass
from typing import Any, Generator, Iterator, List, Optional, Sequence, Union

from dsn.errors import Refused, Unreachable, sum_up
from dsn.server import Origin, Server, blame
from dsn.stop import pause

PREBLOCK_BYTES_MAX = 3 << 20  # of its batches: docs/reference/configuration.md#limits
PAUSE_SECONDS = 0.5
DIGEST = "[0-9a-f]{64}"
STALE_SECONDS = 15.0  # without a pre-block, after which another observer is asked: this one may have lost the members


@dataclass(frozen=True)
class PreBlock:
    index: int
    digest: str
    timestamp: int  # ms since 1970
    transactions: List[bytes]  # in order


def follow(servers: Sequence[Server], after: int, digest: Optional[str], timeout: float,
           patience: float) -> Generator[PreBlock, None, None]:
    """Goes on behind the last one that was taken, wherever that is possible. Ends with an Error when all observers still fail
    `patience` seconds after the first failure, or when all say that what comes next is not kept any more, or
    that they have another chain. `digest` is that of pre-block `after`, if it is known."""
    deadline: Optional[float] = None  # set by a failure, cleared by a stream that works
    chain = Origin("chain")
    while True:
        failures: List[Union[Refused, Unreachable]] = []
        for server in servers:
            if after == 0:  # the beginning is in every chain
                chain.known.clear()
            try:
                for preblock in follow_one(server, chain, after, digest, timeout, len(servers) > 1):
                    if isinstance(preblock, str):
                        digest = preblock
                        continue
                    deadline = None
                    if preblock is not None:
                        yield preblock
                        after, digest = preblock.index, preblock.digest
            except (Refused, Unreachable) as failure:
                failures.append(failure)
                if deadline is None:
                    deadline = time.monotonic() + patience
        is_gone = all(isinstance(failure, Refused) and failure.status in (404, 409) for failure in failures)
        is_late = deadline is not None and time.monotonic() >= deadline
        if len(failures) == len(servers) and (is_gone or is_late):
            raise sum_up(failures)
        asked = min(failure.retry_after or 0 for failure in failures) if len(failures) == len(servers) else 0
        pause(max(PAUSE_SECONDS, min(asked, (deadline or 0) - time.monotonic())))


def follow_one(server: Server, chain: Origin, after: int, digest: Optional[str], timeout: float,
               has_others: bool) -> Iterator[Union[PreBlock, str, None]]:
    """Yields None for a heartbeat, and the digest of pre-block `after` when it learns that. Ends when there was nothing
    new for a while, and others may know more."""
    fresh = time.monotonic()
    path = f"/v1/events?after={after}" + (f"&digest={digest}" if digest else "")
    with contextlib.closing(server.events(path, timeout, chain)) as events:
        for name, data in events:
            if name == "preblock":
                after += 1
                server.session.advance(after)
                preblock = read_preblock(server, data, after, digest, timeout)
                digest = preblock.digest
                yield preblock
                fresh = time.monotonic()
            elif name != "state":  # which opens every stream, also one that fails right after it
                yield None
                if has_others and time.monotonic() - fresh > STALE_SECONDS:
                    return
            elif not digest and isinstance(data, dict) and re.fullmatch(DIGEST, str(data.get("digest"))):
                digest = str(data["digest"])
                yield digest


def read_preblock(server: Server, event: Any, index: int, previous: Optional[str], timeout: float) -> PreBlock:
    """Of an event, with its transactions, which come in pages."""
    deadline = time.monotonic() + timeout
    transactions: List[bytes] = []
    held = 0
    with blame(f"{server.url}/v1/preblocks/{index}"):
        if event["index"] != index:
            raise ValueError(f"sent pre-block {event['index']}, expected {index}")
        if server.namespace not in (None, theirs := event.get("namespace", 0)):
            raise ValueError(f"sent a pre-block of namespace {theirs}; expected namespace {server.namespace}")
        if not re.fullmatch(DIGEST, event["digest"]):
            raise ValueError("expected a digest of 64 hex digits")
        if previous and event.get("previous", previous) != previous:
            raise Refused(server.url, 409, "wrong_chain",
                          f"the chain has changed: it has another pre-block {index - 1}")
        while len(transactions) < event["transactions"]:
            page = ask_page(server, event["digest"], len(transactions), deadline - time.monotonic())
            held += sum(2 + len(transaction) for transaction in page)
            if not page or held > PREBLOCK_BYTES_MAX:
                raise ValueError(f"{held} bytes, expected {event['transactions']} transactions in {PREBLOCK_BYTES_MAX} bytes")
            transactions += page
        return PreBlock(index, str(event["digest"]), int(event["timestamp"]), transactions)


def ask_page(server: Server, digest: str, position: int, seconds: float) -> List[bytes]:
    """By the digest, because the URL may lead to another chain by now."""
    path = f"/v1/preblocks/{digest}/transactions?data=1&position={position}"
    try:
        return server.call(path, read_transactions, seconds)
    except Refused as refusal:
        if refusal.status == 404:  # the next stream says why
            raise Unreachable(str(refusal)) from refusal
        raise


def read_transactions(answer: Any) -> List[bytes]:
    return [unhexlify(item["data"]) for item in answer["items"]]
