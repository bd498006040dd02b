/** Client of a DSN network: submit transactions, find them, follow pre-blocks, verify proofs. docs/clients.md shows how. All
 * times are milliseconds; those of the network since 1970. */

/** `urls` are those of observers: one is enough, and each further one is asked when those before it fail. An
 * argument of a wrong type is a `TypeError`. */
export class Network {
  constructor(urls: string | string[], options?: { token?: string; /** for one exchange */ timeoutMs?: number });

  /** Resolves when the transaction is ordered. It is sent again only after an answer that it was not taken; when nobody says
   * what became of it, that is `Unsure`. */
  submit(transaction: string | Uint8Array, options?: { waitMs?: number }): Promise<Receipt>;

  /** Its places in the pre-blocks after index `after`; in the first of those, from `position` on. `Refused` (404) when no
   * observer has one: with `waitMs`, only after so long. */
  find(hash: string, options?: { waitMs?: number; after?: number; position?: number }): Promise<Transaction>;

  /** Of its first place after pre-block `after`. To hand on, or to keep: what `verifyProof` checks. */
  proof(hash: string, options?: { waitMs?: number; after?: number }): Promise<Proof>;

  /** That a transaction was ordered after pre-block `after`, without trust in any observer. It fetches the headers that
   * link a proof of an ended epoch to the known handover; with `strict` false, only if retired keys could have forged it. */
  verify(hash: string, committee: Committee | Uint8Array, options?: { waitMs?: number; known?: Uint8Array; after?: number; strict?: boolean }): Promise<Proven>;

  /** Every pre-block behind the one with index `after` (0: all), each once, and then the new ones as they come; it does not end
   * by itself. While observers fail it goes on with others: an error when all did for `patienceMs`. */
  follow(after?: number, options?: { patienceMs?: number }): AsyncGenerator<PreBlock, never, void>;
}

export interface Receipt {
  /** BLAKE2b-256 of the transaction. */
  hash: string;
  /** The index of the one that it is in. */
  preblock: number;
}

export interface Transaction {
  hash: string;
  size: number;
  /** Null for large ones: a proof has them. */
  data: Uint8Array | null;
  /** One for each submission. */
  places: Place[];
  /** Null: these are all places. Else there are over 10,000, and `find(hash, next)` gives the following ones. */
  next: { after: number; position: number } | null;
}

export interface Place {
  preblock: number;
  /** In the pre-block, from 0. */
  position: number;
  timestamp: number;
  /** By the rollup; null: not yet. */
  applied: Level | null;
  /** For good. */
  finalized: Level | null;
}

export interface Level {
  level: number;
  /** When the observer learnt of it. */
  seen: number;
}

export interface PreBlock {
  index: number;
  digest: string;
  timestamp: number;
  transactions: Uint8Array[];
}

/** As in the first committee.json. */
export interface Committee {
  network: string;
  epoch: number;
  authorities: { name: string; key: string; stake: number }[];
}

/** Bytes are hex. */
export interface Proof {
  transaction: string;
  batch: number;
  offset: number;
  headers: string[];
  certificate: string;
  pages: string[];
  handovers?: string;
}

export interface Proven {
  transaction: Uint8Array;
  hash: string;
  preblock: number;
  /** The transaction is the `offset`-th of the pre-block's `batch`-th batch, both from 0. */
  batch: number;
  offset: number;
  timestamp: number;
  /** Its epoch has ended and nothing links it to the handover. */
  retired: boolean;
}

/** Throws a `ProofError` that says what does not hold. `known`: committee.json.handovers; a committee proves nothing behind
 * its known end. A proof that retired keys could have forged is refused, unless `trustRetiredKeys` is set. `strict` refuses
 * every proof that would be `retired`. `proof` and `committee` may be the bytes of their files. */
export function verifyProof(proof: Proof | Uint8Array, committee: Committee | Uint8Array, known?: Uint8Array,
  options?: { strict?: boolean; trustRetiredKeys?: boolean }): Proven;

export class ProofError extends Error {}

/** What can go wrong with a call. */
export class DsnError extends Error {}

/** No answer, or none that makes sense: says from where, and why. */
export class Unreachable extends DsnError {}

/** An observer answered, and said no. */
export class Refused extends DsnError {
  status: number;
  code: string;
  /** How long to wait before trying again, if the observer named a time. */
  retryAfterMs?: number;
}

/** A transaction was sent, and nobody said what became of it. Look for `hash` before you send it again. */
export class Unsure extends DsnError {
  hash: string;
}
