// What can go wrong with a call. What is wrong with a proof is a ProofError.

export class DsnError extends Error {}

/** No answer, or none that makes sense: says from where, and why. */
export class Unreachable extends DsnError {
  name = "Unreachable";
}

/** An observer answered, and said no. */
export class Refused extends DsnError {
  name = "Refused";

  constructor(where, status, { code, message, outcome }, retryAfterMs) {
    super(`${where}: ${message} (${status} ${code})`);
    this.status = status;
    this.code = code;
    this.retryAfterMs = retryAfterMs;
    if (outcome) this.outcome = outcome;
  }

  /** Asking again changes nothing. Of what is not there, or of who is busy, it may. */
  get isFinal() {
    return this.status >= 400 && this.status < 500 && this.status !== 404 && this.status !== 429;
  }
}

/** A transaction was sent, and nobody said what became of it: it may have been ordered, now or in a while. Look for `hash`,
 * or give the same bytes to the same client again, which continues this submission. */
export class Unsure extends DsnError {
  name = "Unsure";

  constructor(hash, reason) {
    super(`transaction ${hash} was sent, and no answer came: ${reason.message}`, { cause: reason });
    this.hash = hash;
  }
}

/** Of several observers: a refusal says more than silence. */
export function sumUp(failures) {
  const refused = failures.find((failure) => failure instanceof Refused);
  return refused ?? new Unreachable(failures.map((failure) => failure.message).join("; "), { cause: failures[0] });
}
