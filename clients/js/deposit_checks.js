// Refuses a deposit that the rollup could keep, also if it cannot tell. The simulated L1 has no real funds, so it refuses only what
// would lose the deposit at once. docs/build/verify.md#what-every-deposit-checks.

import { addressBytes } from "./address.js";
import { DsnError, Unreachable } from "./errors.js";
import { Server } from "./server.js";

/** @import { Info, Origination, RollupOptions } from "./index.js" */

const KIND_TZ5 = 4;

/** @param {string} reason @param {RollupOptions} options
 * @param {"allowForeignBridge" | "allowWhitelist" | "allowHalted" | "allowPendingUpgrade"} option */
function refuse(reason, options, option, isAllowed = false) {
  if (!isAllowed && !options[option]) throw new DsnError(`${reason}; the option ${option} deposits anyway`);
  console.warn(`dsn: ${reason}`);
}

/** Before any operation that pays. A server could name a rollup of its own, or a genuine bridge that this rollup ignores.
 * @param {RollupOptions} options */
export function checkPinned({ tezos, address, bridge }) {
  if (!tezos || (address && bridge)) return;
  throw new DsnError("an operation that pays on Tezos needs the options address (sr1...) and bridge (KT1...) of Rollup; " +
    "take them from the rollup's operator, and check them with dsn verify-rollup");
}

/** @param {Info} info @param {RollupOptions} options */
export function checkHalt({ halt }, options) {
  if (halt) refuse(halt.reason, options, "allowHalted", !options.tezos && halt.cause === "handover");
}

/** The source is also the refund address.
 * @param {Info} info @param {string | undefined} source */
export function checkRefund({ bridge }, source) {
  if (!bridge || bridge.refunds_all_accounts) return;
  if (!source) throw new DsnError("this rollup cannot refund every kind of account, so the toolkit must name its own with wallet.pkh");
  const [tag, kind] = addressBytes(source, "source");
  if (tag !== 0 || kind <= KIND_TZ5) return;
  throw new DsnError(`this rollup's kernel or sequencer predates ${source.slice(0, 3)} accounts, so a failed deposit could be lost; ` +
    "deposit from a tz1 to tz4 account");
}

/** @param {Info} info @param {RollupOptions} options */
export function checkAnnouncements({ announcements }, options) {
  /** @param {string} reason */
  const refuseOnTezos = (reason) => refuse(reason, options, "allowPendingUpgrade", !options.tezos);
  if (!announcements) return refuseOnTezos("could not check whether a new kernel is announced: the sequencer does not say");
  for (const { kind, kernel, state, notice_ends, seconds_left } of announcements) {
    if (kind === "settings") {
      refuseOnTezos("new settings are announced, and a staker whose node cannot follow them cannot defend deposits");
    } else if (state === "notice") {
      refuseOnTezos(`kernel ${kernel} is announced, and would control all deposits; to leave first, ` +
        `L1 must have your exit before level ${notice_ends}, in about ${seconds_left} s`);
    } else {
      refuse(`the notice of kernel ${kernel} has ended, so that kernel can take a new deposit before any exit`, options, "allowPendingUpgrade");
    }
  }
}

/** The override is for code that the user trusts, and not for planted storage, which a node that fails could hide.
 * @param {Origination} origination @param {RollupOptions} options */
export function checkBridge({ verdict, reason }, options) {
  if (verdict === "unknown") throw new Unreachable(reason);
  if (verdict === "planted") throw new DsnError(reason);
  if (verdict === "foreign") refuse(reason, options, "allowForeignBridge");
}

/** Taquito has no method for this RPC.
 * @param {string} rollup @param {RollupOptions} options @param {number} ms */
export async function checkWhitelist(rollup, options, ms) {
  const path = `/chains/main/blocks/head/context/smart_rollups/smart_rollup/${rollup}/whitelist`;
  let reason = `${rollup} has a whitelist of stakers, who can take all deposits`;
  try {
    if (await new Server(options.tezos?.rpc.getRpcUrl?.(), undefined).call(path, (/** @type {unknown} */ said) => said === null, ms)) return;
  } catch {
    reason = `could not check who may stake on ${rollup}: the L1 node does not show its whitelist`;
  }
  refuse(reason, options, "allowWhitelist");
}
