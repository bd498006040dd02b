"""Stores of release 5b4c319 that the release has migrated and continued. One member has deleted its old store."""

import shutil

import mixed
import recorded
import recorded_chain
from tests.lib import release
from tests.lib.harness import check, read_saved, step

KEPT = f"release-{release.FIRST}"


def write(stage):
    stores = mixed.unpack(release.FIRST, "stores", stage.directory / "stores")
    old = [item.digest.hex() for item in read_saved(stores / "crashed/served-1")]
    for path in *stores.glob("crashed/node-*"), stores / "crashed/committee.json":
        path.rename(stage.directory / path.name)
    shutil.rmtree(stores)
    cluster = stage.stored_members(*recorded.FEW_ROUNDS)
    cluster.start_all()
    digests = recorded_chain.extend(cluster, "migrated")
    check(digests[:len(old)] == old, "the migration has changed the chain")
    stage.remember(digests=digests)
    cluster.terminate(*cluster.members)
    shutil.rmtree(cluster.data(1) / KEPT)


def check_opens(stage):
    cluster = stage.stored_members()
    cluster.start_all()
    recorded_chain.check_continues(cluster, stage.recall()["digests"])
    step("the members serve the pre-blocks from before and after the migration, and go on")
