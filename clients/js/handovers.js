// Fetches the handovers of proofs in pages, and each only once. docs/spec/verification.md#known-handovers.

import { Unreachable } from "./errors.js";
import { Lineage, ProofError, epochOf, isEqual, readCommittee, readProof } from "./proof.js";

/** @typedef {(knownEpoch: number) => Promise<any>} Ask Returns the observer's proof for a known epoch. */

// Of a joined proof, which nothing has verified yet. 4,096 handovers of 40 members have 200 MB of hex, in 50 pages.
const JOINED_DIGITS_MAX = 256 << 20;
const JOINED_PAGES_MAX = 128;

/** The proof with all handovers from `knownEpoch` on.
 * @param {Ask} ask
 * @param {number} knownEpoch
 * @returns {Promise<any>} */
export async function joinPages(ask, knownEpoch) {
  let handovers = "";
  for (let pages = 0, epoch = knownEpoch; pages < JOINED_PAGES_MAX && handovers.length <= JOINED_DIGITS_MAX; pages++) {
    const proof = await ask(epoch);
    handovers += proof?.handovers ?? "";
    if (proof?.next_epoch === undefined) return pages > 0 ? { ...proof, handovers } : proof;
    if (!Number.isSafeInteger(proof.next_epoch) || proof.next_epoch <= epoch)
      throw new Unreachable(`next_epoch: expected an integer above ${epoch}`);
    epoch = proof.next_epoch;
  }
  throw new Unreachable(`a proof with more than ${JOINED_DIGITS_MAX >> 20} MiB or ${JOINED_PAGES_MAX} pages of handovers`);
}

/** The lineage that the caller's files give, and the longest verified continuation of it. Concurrent calls share these two,
 * so they are replaced and never changed. */
class Chain {
  /** @param {any} first @param {Uint8Array} known @param {number} namespace */
  constructor(first, known, namespace) {
    this.first = JSON.stringify(first);
    this.known = new Uint8Array(known);
    this.given = new Lineage(first, namespace);
    this.given.add(this.known);
    this.longest = this.given;
  }

  /** The proof without handovers, and the lineage that a verifier of the whole proof would have.
   * @param {Lineage} start
   * @param {Ask} ask
   * @returns {Promise<[any, Lineage]>} */
  async fetch(start, ask) {
    for (let lineage = start; ;) {
      const knownEpoch = lineage.newestEpoch;
      const proof = await ask(knownEpoch);
      const { handovers, headers } = readProof(proof);
      const last = headers.at(-1);
      if (last?.length !== 153) throw new ProofError("headers: expected 153 bytes each");
      lineage = lineage.upTo(knownEpoch);
      lineage.add(handovers);
      if (lineage.newestEpoch > knownEpoch) this.longest = lineage;
      if (proof.next_epoch === undefined)
        return [{ ...proof, handovers: "" }, lineage.upTo(Math.max(epochOf(last), this.given.newestEpoch))];
      if (lineage.newestEpoch === knownEpoch) throw new ProofError(`handovers: a page without the one of epoch ${knownEpoch}`);
    }
  }
}

/** Remembers the chain of the committee file that was used last. */
export class Handovers {
  /** @param {number} namespace */
  constructor(namespace) {
    this.namespace = namespace;
    /** @type {Chain | undefined} */
    this.chain = undefined;
  }

  /** Retired keys may have signed the remembered handovers, so a proof that fails gets a second try without them.
   * @template T
   * @param {object} committee
   * @param {Uint8Array} known
   * @param {Ask} ask
   * @param {(proof: any, lineage: Lineage) => Promise<T>} check
   * @returns {Promise<T>} */
  async verify(committee, known, ask, check) {
    const first = readCommittee(committee);
    if (this.chain?.first !== JSON.stringify(first) || !isEqual(this.chain.known, known))
      this.chain = new Chain(first, known, this.namespace);
    const { chain } = this;
    const remembered = chain.longest;
    try {
      return await check(...(await chain.fetch(remembered, ask)));
    } catch (error) {
      if (!(error instanceof ProofError) || remembered === chain.given) throw error;
    }
    return check(...(await chain.fetch(chain.given, ask)));
  }
}
