#!/usr/bin/env python3
"""fingerprints.py [--check]: copies the contracts' fingerprints and the burn addresses into the programs and clients.

They are installed without the repository, so each has the table between two marked lines. --check changes nothing,
and fails if a copy differs."""

import argparse
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
ALPHABET = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
BLOCK = re.compile(r"(?<=Written by scripts/fingerprints\.py)(.*\n)(?s:.*?)(?=^.*End of the )", re.M)


def contracts(rows: list[list[str]]) -> dict[str, list[str]]:
    bridges = [row[1:] for row in rows if row[0] == "bridge"]
    first_safe = min(int(version) for version, storage, _ in bridges if storage == "discards")
    flags = {"keeps": "", "discards": ", .discards_storage = true"}
    return {
        "cli/bridge/origination.c": [
            f'    {{"{digest}",\n     {{.kind = CONTRACT_{kind.upper()}, .version = {version}{flags[storage]}}}}},'
            for kind, version, storage, digest in rows],
        "clients/python/dsn/origination.py": [
            "VERSIONS = {", *(f'    "{digest}": {version},' for version, _, digest in bridges), "}",
            f"DISCARDS_STORAGE = {first_safe}  # the first version that does"],
        "clients/js/origination.js": [
            "const VERSIONS = new Map([", *(f'  ["{digest}", {version}],' for version, _, digest in bridges), "]);",
            f"const DISCARDS_STORAGE = {first_safe}; // the first version that does"],
        "docker/operator/bridge.sh": [f"    {digest}) echo {storage} ;;" for _, storage, digest in bridges],
    }


def stored(address: str) -> bytes:
    """The 22 bytes of a tz1 or 0x address."""
    if address.startswith("0x"):
        return b"\xff\0" + bytes.fromhex(address[2:])
    if not address.startswith("tz1"):
        sys.exit(f"{address}: expected a tz1 or 0x address")
    number = sum(ALPHABET.index(digit) * 58**place for place, digit in enumerate(reversed(address)))
    return b"\0\0" + number.to_bytes(27, "big")[3:23]  # without the prefix and the checksum


def in_c(address: str) -> list[str]:
    numbers = [f"0x{byte:02x}" for byte in stored(address)]
    return [f"        /* {address} */", f"        {{{{{', '.join(numbers[:11])},",
            f"          {', '.join(numbers[11:])}}}}},"]


def burn_addresses(rows: list[list[str]]) -> dict[str, list[str]]:
    addresses = [address for (address,) in rows]
    return {
        "common/wallet/receiver.c": [line for address in addresses for line in in_c(address)],
        "clients/python/dsn/receivers.py": [
            "SPELLED_BURN_ADDRESSES = [", *(f'    address_bytes("{address}"),' for address in addresses), "]"],
        "clients/js/receivers.js": [
            "const SPELLED_BURN_ADDRESSES = [", *(f'  "{address}",' for address in addresses), "];"],
    }


SOURCES = {"rollup-kernel/contracts/fingerprints.txt": contracts, "common/wallet/burn_addresses.txt": burn_addresses}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true")
    is_check, stale = parser.parse_args().check, 0
    for source, copies in SOURCES.items():
        rows = [line.split() for line in (ROOT / source).read_text().splitlines() if not line.startswith("#")]
        for name, lines in copies(rows).items():
            text = (ROOT / name).read_text()
            wanted, count = BLOCK.subn(r"\1" + "\n".join(lines) + "\n", text)
            if count != 1 or (is_check and wanted != text):
                print(f"{name}: differs from {source}; run scripts/fingerprints.py", file=sys.stderr)
                stale += 1
            elif wanted != text:
                (ROOT / name).write_text(wanted)
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())
