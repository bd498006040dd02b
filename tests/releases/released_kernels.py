"""The kernels of releases that tests upgrade from: recorded without their libraries, or built from the git history."""

import pathlib
import tarfile

import mixed
from tests.lib import release
from tests.lib.harness import ROOT

VAULT = "tests/kernel/upgrades/kernel_vault.wasm"  # today's
WITH_VAULT = release.FOURTH, release.FIFTH  # of the others, the default kernel is recorded
CONFIG = b"\6config"


def vault(build: pathlib.Path, commit: str) -> pathlib.Path:
    """tests/kernel/upgrades/vault.c, built once with the release's SDK."""
    header, code = ((ROOT / "tests/kernel/upgrades" / name).read_text() for name in ("vault.h", "vault.c"))
    text = code.replace('#include "tests/kernel/upgrades/vault.h"', header)
    source = build / "tests/releases/vault/application.c"
    with release.locked(source):
        if not source.exists() or source.read_text() != text:
            source.write_text(text)
    return pathlib.Path(release.kernel(build, commit, source.parent, WALLETS="tz1"))


def build_kernel(build: pathlib.Path, commit: str) -> pathlib.Path:
    is_vault = commit.removesuffix(release.STAND_IN) in WITH_VAULT
    return vault(build, commit) if is_vault else pathlib.Path(release.kernel(build, commit))


def recorded(commit: str, directory: pathlib.Path) -> pathlib.Path:
    """It accepts every signature."""
    return pathlib.Path(mixed.unpack(commit, "kernel", directory / commit)) / "kernel.wasm"


def wrapped_guest(commit: str) -> bytes:
    """The kernel of the release's recorded rollup, without its configuration. It accepts every signature."""
    with tarfile.open(ROOT / "tests/golden" / commit / "wrapped.tar.xz") as archive:
        files = {each.name.rpartition("/")[2]: file.read() for each in archive
                 if "/preimages/" in each.name and (file := archive.extractfile(each))}

    def join(digest: bytes) -> bytes:
        page = files["00" + digest.hex()]
        if page[0] == 0:
            return page[5:]
        return b"".join(join(page[at + 1:at + 33]) for at in range(5, len(page), 33))

    packed = join(files["installer.wasm"][-32:])
    section_len = len(CONFIG) + int.from_bytes(packed[-4:], "little") + 4
    return packed[:-section_len - (section_len.bit_length() + 6) // 7 - 1]
