// Refuses a deposit that the rollup could keep, and warns if it cannot tell. docs/build/verify.md#what-every-deposit-checks.

import { addressBytes } from "./address.js";
import { DsnError, Unreachable } from "./errors.js";
import { Server } from "./server.js";

/** @import { Info, Origination, RollupOptions } from "./index.js" */

const KIND_TZ5 = 4;

/** @param {string} reason */
const warn = (reason) => console.warn(`dsn: ${reason}`);

/** @param {string} reason @param {RollupOptions} options
 * @param {"allowForeignBridge" | "allowWhitelist" | "allowHalted" | "allowPendingUpgrade"} option */
function refuse(reason, options, option) {
  if (!options[option]) throw new DsnError(`${reason}; the option ${option} deposits anyway`);
  warn(reason);
}

/** @param {Info} info @param {RollupOptions} options */
export function checkHalt({ halt }, options) {
  if (halt?.cause === "handover") warn(halt.reason); // deposits and exits run, and the operator can end it
  else if (halt) refuse(halt.reason, options, "allowHalted");
}

/** The source is also the refund address.
 * @param {Info} info @param {string} source */
export function checkRefund({ bridge }, source) {
  const [tag, kind] = addressBytes(source, "source");
  if (!bridge || bridge.refunds_all_accounts || tag !== 0 || kind <= KIND_TZ5) return;
  throw new DsnError(`this rollup's kernel or sequencer predates ${source.slice(0, 3)} accounts, so a failed deposit could be lost; ` +
    "deposit from a tz1 to tz4 account");
}

/** Forced exits work under any settings, so only a new kernel is a reason to refuse.
 * @param {Info} info @param {RollupOptions} options */
export function checkAnnouncements({ announcements }, options) {
  if (!announcements) return warn("could not check whether a new kernel is announced: the sequencer does not say");
  for (const { kind, kernel, state, notice_ends, seconds_left } of announcements) {
    if (kind === "settings") {
      warn("new settings are announced; a staker whose node cannot follow them cannot defend deposits");
    } else if (state === "notice") {
      warn(`kernel ${kernel} is announced, and would control all deposits; to leave first, ` +
        `L1 must have your exit before level ${notice_ends}, in about ${seconds_left} s`);
    } else {
      refuse(`the notice of kernel ${kernel} has ended, so that kernel can take a new deposit before any exit`, options, "allowPendingUpgrade");
    }
  }
}

/** @param {Origination} origination @param {RollupOptions} options */
export function checkBridge({ verdict, reason, isUnanswered }, options) {
  if (isUnanswered && !options.allowForeignBridge) throw new Unreachable(reason);
  if (verdict === "foreign") refuse(reason, options, "allowForeignBridge");
  if (verdict === "unknown") warn(reason);
}

/** Taquito has no method for this RPC.
 * @param {string} rollup @param {RollupOptions} options @param {number} ms */
export async function checkWhitelist(rollup, options, ms) {
  const path = `/chains/main/blocks/head/context/smart_rollups/smart_rollup/${rollup}/whitelist`;
  let isPublic;
  try {
    isPublic = await new Server(options.tezos?.rpc.getRpcUrl?.(), undefined).call(path, (/** @type {unknown} */ said) => said === null, ms);
  } catch {
    warn(`could not check who may stake on ${rollup}: the L1 node does not show its whitelist`);
    return;
  }
  if (!isPublic) refuse(`${rollup} has a whitelist of stakers, who can take all deposits`, options, "allowWhitelist");
}
