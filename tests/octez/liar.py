"""A dishonest staker that steers a refutation game to a chosen tick. It runs no PVM.

Every state hash that it makes up is false, so the honest player always disputes the first section of its dissections.
The liar moves the start of the disputed range by choosing among the honest sections, and the end by the length of that
first section.
"""

from proof import revealed
from tests.lib.harness import check, step
from tests.lib.sandbox import COMMITMENT_LEVELS, get, request

TICKS_PER_RUN = 50 * 10**12
SECTIONS = 32
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"


def signature_bytes(text):
    """The 64 bytes between the prefix and the checksum of an Ed25519 signature in base 58."""
    number = 0
    for digit in text:
        number = number * 58 + BASE58.index(digit)
    return number.to_bytes(73, "big")[5:-4]


class Liar:
    def __init__(self, world):
        self.world, self.l1, self.false_state = world, world.l1, None
        self.address, _ = self.l1.new_key("liar")
        self.l1.client("transfer", 20000, "from", "user", "to", self.address, "--burn-cap", 1)

    def contest(self, commitment, run):
        """Publishes a rival of the commitment that ends with kernel run number `run` of its period."""
        check(run < SECTIONS, f"the first honest dissection would not isolate run {run}")
        # A state includes its tick, so the state at the start of the period is false at every later tick.
        self.false_state = self.world.on_l1(f"commitment/{commitment['predecessor']}")["compressed_state"]
        self.l1.client("publish", "commitment", "from", "liar", "for", "smart", "rollup", self.world.address,
                       "with", "compressed", "state", self.false_state, "at", "inbox", "level",
                       commitment["inbox_level"], "and", "predecessor", commitment["predecessor"],
                       "and", "number", "of", "ticks", (run + 1) * TICKS_PER_RUN, "--burn-cap", 1)

    def games(self):
        return self.world.on_l1(f"staker/{self.address}/games")

    def wait_turn(self, stop):
        """Returns the honest dissection of the range that ends at tick `stop`."""
        def dissection():
            for each in self.games() or []:
                chunks = each["game"]["game_state"]["dissection"]
                if each[each["game"]["turn"]] == self.address and int(chunks[-1]["tick"]) == stop:
                    return chunks
            return None

        return self.l1.wait(dissection, f"the honest node dissects up to tick {stop}", levels=100)

    def dissect(self, chunks, start, length):
        """Contests the honest section that begins at tick `start`, and leaves its first `length` ticks in dispute."""
        ticks = [int(chunk["tick"]) for chunk in chunks]
        check(start in ticks[:-1], f"no honest section begins at tick {start}: {ticks}")
        at = ticks.index(start)
        first, stop = start + length, ticks[at + 1]
        cuts = [first + (stop - first) * n // (SECTIONS - 1) for n in range(SECTIONS)]
        dissection = [chunks[at], *({"state": self.false_state, "tick": str(tick)} for tick in cuts)]
        self.refute({"refutation_kind": "move", "choice": str(start), "step": dissection})

    def refute(self, move):
        """octez-client has no command for a move."""
        counter = int(self.l1.block(f"context/contracts/{self.address}/counter")) + 1
        content = {"kind": "smart_rollup_refute", "source": self.address, "counter": str(counter), "fee": "100000",
                   "gas_limit": "100000", "storage_limit": "0", "rollup": self.world.address,
                   "opponent": self.world.operator.address, "refutation": move}
        status, forged = request(f"{self.l1.url}/chains/main/blocks/head/helpers/forge/operations",
                                 {"branch": self.l1.block("hash", "head~2"), "contents": [content]})
        check(status == 200, f"L1 cannot encode the move: {forged}")
        signature = signature_bytes(self.l1.client("sign", "bytes", "0x03" + forged, "for", "liar").split()[-1])
        status, answer = request(f"{self.l1.url}/injection/operation", forged + signature.hex())
        check(status == 200, f"L1 refuses the move: {answer}")

    def steer(self, run, tick):
        """Plays until one step is left in dispute, at most `tick` ticks into the run. Returns that step's tick."""
        start, section = run * TICKS_PER_RUN, tick // (SECTIONS - 1)
        self.dissect(self.wait_turn(start + TICKS_PER_RUN), start, SECTIONS * section)
        target = start + (SECTIONS - 1) * section
        self.dissect(self.wait_turn(start + SECTIONS * section), target, 1)
        return target

    def lose_at(self, level, run, tick):
        """Disputes a step near that tick of a run of an L1 level. The honest node must win by a proof that the step
        evaluates code. Returns the values of the machine that the proof reveals."""
        world, l1 = self.world, self.l1

        def covering():
            commitment = world.on_l1(f"staker/{world.operator.address}/staked_on_commitment")
            return commitment and commitment["inbox_level"] >= level and commitment

        def first_tick(block):
            return int(get(f"{world.node.url}/global/block/{block}")["initial_tick"])

        commitment = l1.wait(covering, f"a commitment covers level {level}", levels=30)
        run += (first_tick(level) - first_tick(commitment["inbox_level"] - COMMITMENT_LEVELS + 1)) // TICKS_PER_RUN
        self.contest(commitment, run)
        tick = self.steer(run, tick)
        l1.wait(lambda: self.games() == [], "the game ends", levels=100)

        moves = l1.operations("smart_rollup_refute", level)
        last = moves[-1]
        result = last["metadata"]["operation_result"]["game_status"]["result"]
        check(result == {"kind": "loser", "reason": "conflict_resolved", "player": self.address}, f"result: {result}")
        check(last["source"] == world.operator.address, "the last move is not the honest node's")
        check(int(last["refutation"]["choice"]) == tick, f"the proof is for another tick than {tick}")
        proof = last["refutation"]["step"]
        check("input_proof" not in proof, "the disputed step reads an input")
        values = revealed(bytes.fromhex(proof["pvm_step"]))
        phase = values["/wasm/tag"][4:].decode()
        check(phase == "eval", f"the disputed step is outside the kernel's code, in phase {phase}")
        check(world.on_l1("stakers") == [world.operator.address], "only the honest operator keeps its bond")
        step(f"won after {len(moves)} moves, at tick {tick % TICKS_PER_RUN} of a kernel run")
        return values
