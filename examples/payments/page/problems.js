// Errors in a user's words. The client's own messages are for programmers, and name URLs, arguments and options.

import { DsnError, Refused, Rejected, Unreachable, Unsure, wasDeclined } from "dsn";

/** Its message is for the user. */
export class Problem extends Error {}

/** The client's checks throw a TypeError that begins with the argument's name. */
const ARGUMENT = /^(action|address|receiver|signer|token)( \w+)?: /;

/** @param {unknown} error */
export const isOtherRollup = (error) => error instanceof Refused && error.code === "wrong_rollup";

/** What a check of the client expected.
 * @param {unknown} error */
export const expectationOf = (error) => Object(error).message.replace(ARGUMENT, "").replace(/, got .*/s, "");

/** @param {unknown} error */
export function messageOf(error) {
  if (error instanceof Problem) return error.message;
  if (wasDeclined(error)) return "You declined in the wallet. Nothing was sent.";
  if (error instanceof Rejected) return `Refused: ${error.outcome.reason ?? error.outcome.cause}. Trying it again cannot pay twice.`;
  if (error instanceof Unsure) return "No answer came. It may still be applied, so watch the activity before you repeat it.";
  if (error instanceof TypeError && ARGUMENT.test(error.message)) return `Nothing was sent: ${expectationOf(error)}.`;
  console.warn(error);
  if (error instanceof Unreachable || error instanceof Refused) return "The network cannot do that now. Try again later.";
  if (error instanceof DsnError && !error.message.includes("://")) return `That did not work: ${error.message.replace(/; the option .*/s, "")}.`;
  return "That did not work. Check your wallet, and try again.";
}
