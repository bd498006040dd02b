// Whether a bridge has the code of bridge_v4.tz, which discards the storage that its originator chose.

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";

/** @import { Origination, Toolkit } from "./index.js" */

// The SHA-256 of the JSON that L1 has as the contract's `code`, without any white space.
const FINGERPRINT = "f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407";
const CODE_ATTEMPTS = 3;
const CODE_PAUSE_MS = 200;

/** Undefined if there is no answer, or one of another form.
 * @template T @param {() => Promise<T> | undefined} ask @returns {Promise<T | undefined>} */
const attempt = (ask) => Promise.resolve().then(ask).catch(() => undefined);

/** @param {Toolkit} tezos @param {string} contract */
const exists = async (tezos, contract) => (await attempt(() => tezos.rpc.getBalance?.(contract, { block: "head" }))) !== undefined;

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

/** @param {Toolkit | undefined} tezos @param {string} contract @returns {Promise<Origination>} */
export async function inspectOrigination(tezos, contract) {
  /** @param {string} reason @returns {Origination} */
  const unknown = (reason) => ({ verdict: "unknown", reason: `could not check that ${contract} started empty: ${reason}` });
  if (!tezos) return unknown("that needs the option tezos");
  const { code, failure } = await readCode(tezos, contract);
  /** @param {string} what @returns {Origination} */
  const foreign = (what) => ({ verdict: "foreign", reason: `${contract} has ${what}, so its originator may be able to take deposits` });
  if (!code && tezos.rpc?.getScript && (await exists(tezos, contract))) {
    return failure ? { ...unknown(`the request for its code failed; try again (${failure})`), isUnanswered: true } : foreign("unreadable code");
  }
  if (!code) return unknown("the L1 node does not show its code");
  if (bytesToHex(sha256(utf8ToBytes(code.replaceAll(" ", "")))) !== FINGERPRINT) return foreign("foreign code or a version before 4");
  return { verdict: "empty", reason: `${contract} is version 4, which always starts empty` };
}
