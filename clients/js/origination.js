// Whether a bridge's contract started with empty big maps. cli/bridge/origination.c explains the steps.

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";

/** @import { Origination, RollupOptions, Toolkit } from "./index.js" */

// Written by scripts/fingerprints.py.
const VERSIONS = new Map([
  ["5fc0b3e11ee1569ecd7e6012f9274bde96d575c4256323b249336ae24f3151cf", 1],
  ["36368f7eba657eadd4967404bfbf62edec8fb9e6435f48d3bba912e560d447c8", 2],
  ["9b7372d9af80417a0326925b7aec9718c41f2e93f123ab55c36da78cdc4ab455", 3],
  ["f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407", 4],
]);
const DISCARDS_STORAGE = 4; // the first version that does
// End of the fingerprints.
const COPIES_MAX = 16; // of a big map that are followed: one for each contract that passed it on
const CODE_ATTEMPTS = 3;
const CODE_PAUSE_MS = 200;

/** Undefined if there is no answer, or one of another form.
 * @template T @param {() => Promise<T> | undefined} ask @returns {Promise<T | undefined>} */
const attempt = (ask) => Promise.resolve().then(ask).catch(() => undefined);

/** @param {Toolkit} tezos @param {string} contract @param {number | string} block */
const exists = async (tezos, contract, block) =>
  (await attempt(() => tezos.rpc.getBalance?.(contract, { block: String(block) }))) !== undefined;

/** A factory makes a temporary map, and the origination copies it.
 * @param {any} first @param {any[]} temporary */
function isNewAndEmpty(first, temporary) {
  for (let copies = 0, map = first; map && copies <= COPIES_MAX; copies++) {
    const { action, updates, source } = map.diff;
    if (updates?.length !== 0) return false;
    if (action === "alloc") return true;
    map = temporary.find(({ id }) => id === source);
  }
  return false;
}

/** Undefined if the block lacks the origination.
 * @param {any[]} operations @param {string} contract @returns {boolean | undefined} */
function startedEmpty(operations, contract) {
  for (const { kind, metadata } of operations.flatMap(({ contents }) => contents)) {
    const steps = [{ kind, result: metadata?.operation_result }, ...(metadata?.internal_operation_results ?? [])];
    const maps = steps.find(({ kind, result }) => kind === "origination" && result?.status === "applied" &&
      result.originated_contracts?.[0] === contract)?.result.lazy_storage_diff;
    if (!maps?.length) continue;
    const temporary = steps.flatMap(({ result }) => result?.lazy_storage_diff ?? []).filter(({ id }) => id.startsWith("-"));
    return maps.every((/** @type {any} */ map) => isNewAndEmpty(map, temporary));
  }
  return undefined;
}

/** A pruned level or a failed request gives a level that is too high, whose block then lacks the origination.
 * @param {Toolkit} tezos @param {string} contract */
async function firstLevel(tezos, contract) {
  let [absent, present] = [0, (await attempt(() => tezos.rpc.getBlockHeader?.()))?.level ?? 0];
  while (present > absent + 1) {
    const level = Math.floor((absent + present) / 2);
    if (await exists(tezos, contract, level)) present = level;
    else absent = level;
  }
  return present;
}

/** Repeats a request that gives no code. `failure` is that of the last request.
 * @param {Toolkit} tezos @param {string} contract @returns {Promise<{ code?: string, failure?: unknown }>} */
async function readCode(tezos, contract) {
  for (let attempts = 1; ; attempts++) {
    let failure;
    try {
      const script = await tezos.rpc?.getScript?.(contract);
      // An originator can write code that is too deep to print.
      const code = await attempt(async () => JSON.stringify(script?.code));
      if (code || script === undefined) return { code };
    } catch (error) {
      failure = error;
    }
    if (attempts === CODE_ATTEMPTS) return { failure };
    await new Promise((resume) => setTimeout(resume, CODE_PAUSE_MS));
  }
}

/** An earlier version counts as foreign code. With `allowForeignBridge`, it is judged by its origination instead.
 * @param {string} contract @param {RollupOptions} options @returns {Promise<Origination>} */
export async function inspectOrigination(contract, { tezos, allowForeignBridge }) {
  /** @param {string} reason @returns {Origination} */
  const unknown = (reason) => ({ verdict: "unknown", reason: `could not check that ${contract} started empty: ${reason}` });
  /** @param {"foreign" | "planted"} verdict @param {string} what @returns {Origination} */
  const unsafe = (verdict, what) => ({ verdict, reason: `${contract} has ${what}, so its originator may be able to take deposits` });
  if (!tezos) return unknown("that needs the option tezos");
  const { code, failure } = await readCode(tezos, contract);
  if (!code && tezos.rpc?.getScript && (await exists(tezos, contract, "head"))) {
    return failure ? { ...unknown(`the request for its code failed; try again (${failure})`), isUnanswered: true } : unsafe("foreign", "unreadable code");
  }
  if (!code) return unknown("the L1 node does not show its code");
  const version = VERSIONS.get(bytesToHex(sha256(utf8ToBytes(code.replaceAll(" ", ""))))) ?? 0;
  if (version >= DISCARDS_STORAGE) return { verdict: "empty", reason: `${contract} is version ${version}, which always starts empty` };
  if (version === 0 || !allowForeignBridge) return unsafe("foreign", "foreign code or a version before 4");

  const block = String(await firstLevel(tezos, contract));
  const isEmpty = await attempt(() => tezos.rpc.getBlock?.({ block }).then(({ operations }) => startedEmpty(operations[3], contract)));
  if (isEmpty === undefined) return unknown("the L1 node has no receipt of its origination; an archive node keeps it");
  return isEmpty ? { verdict: "empty", reason: `${contract} is version ${version}, and started with empty big maps` } : unsafe("planted", "planted storage");
}
