"""Fetches the handovers of proofs in pages, and each only once. docs/spec/verification.md#known-handovers."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from dsn.errors import Unreachable
from dsn.proof import Document, Lineage, ProofError, epoch_of, need, read_committee, unhex

T = TypeVar("T")
Ask = Callable[[int], dict[str, Any]]  # returns the observer's proof for a known epoch

# Of a joined proof, which nothing has verified yet. 4,096 handovers of 40 members have 200 MB of hex, in 50 pages.
JOINED_DIGITS_MAX = 256 << 20
JOINED_PAGES_MAX = 128


def join_pages(ask: Ask, known_epoch: int) -> dict[str, Any]:
    """The proof with all handovers from `known_epoch` on."""
    pages: list[str] = []
    while len(pages) < JOINED_PAGES_MAX and sum(map(len, pages)) <= JOINED_DIGITS_MAX:
        proof = ask(known_epoch)
        pages.append(str(proof.get("handovers", "")))
        if "next_epoch" not in proof:
            return dict(proof, handovers="".join(pages)) if len(pages) > 1 else proof
        if type(proof["next_epoch"]) is not int or proof["next_epoch"] <= known_epoch:
            raise Unreachable(f"next_epoch: expected an integer above {known_epoch}")
        known_epoch = proof["next_epoch"]
    raise Unreachable(f"a proof with more than {JOINED_DIGITS_MAX >> 20} MiB or {JOINED_PAGES_MAX} pages of handovers")


def newest_epoch(lineage: Lineage) -> int:
    return int(lineage.committees[-1]["epoch"])


def read_page(proof: dict[str, Any]) -> tuple[bytes, int]:
    """Its handovers, and the epoch of its certificate."""
    try:
        handovers, header = unhex(proof.get("handovers", "")), unhex(proof["headers"][-1])
    except (LookupError, TypeError, ValueError) as error:
        raise ProofError(f"not a proof: {error!r}") from error
    need(len(header) == 153, "headers: expected 153 bytes each")
    return handovers, epoch_of(header)


class Chain:
    """The lineage that the caller's files give, and the longest verified continuation of it. Threads share these two,
    so they are replaced and never changed."""

    def __init__(self, first: dict[str, Any], known: bytes, namespace: int) -> None:
        self.files = (first, known)
        self.given = self.longest = Lineage(first, namespace)
        self.given.add(known)

    def fetch(self, lineage: Lineage, ask: Ask) -> tuple[dict[str, Any], Lineage]:
        """The proof without handovers, and the lineage that a verifier of the whole proof would have."""
        while True:
            known_epoch = newest_epoch(lineage)
            proof = ask(known_epoch)
            handovers, epoch = read_page(proof)
            lineage = lineage.up_to(known_epoch)
            lineage.add(handovers)
            if newest_epoch(lineage) > known_epoch:
                self.longest = lineage
            if "next_epoch" not in proof:
                return dict(proof, handovers=""), lineage.up_to(max(epoch, newest_epoch(self.given)))
            need(newest_epoch(lineage) > known_epoch, f"handovers: a page without the one of epoch {known_epoch}")


class Handovers:
    """Remembers the chain of the committee file that was used last."""

    def __init__(self, namespace: int) -> None:
        self.namespace = namespace
        self.chain: Chain | None = None

    def verify(self, committee: Document, known: bytes, ask: Ask, check: Callable[[dict[str, Any], Lineage], T]) -> T:
        """Retired keys may have signed the remembered handovers, so a failed proof is tried again without them."""
        chain, files = self.chain, (read_committee(committee), bytes(known))
        if chain is None or chain.files != files:
            chain = self.chain = Chain(*files, self.namespace)
        remembered = chain.longest
        try:
            return check(*chain.fetch(remembered, ask))
        except ProofError:
            if remembered is chain.given:
                raise
        return check(*chain.fetch(chain.given, ask))
