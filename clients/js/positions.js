// How far the outcomes that a Rollup has returned reach, so that its reads reflect them.
//
// A replaced committee and `dsn rewind` each begin another history, in which earlier indexes mean nothing. Each history has its
// own position, so a server that names a false one cannot make the client forget the true one.

/** `history` is as in the header DSN-History, or empty if the server has named none.
 * @typedef {{ history: string, preblock: number, item: number }} Position */

const HISTORIES_MAX = 16;

export class Positions {
  /** @type {Map<string, Position>} The last one noted is last. */
  #known = new Map();

  /** @param {string} named @param {{ preblock: number, item?: number | null }} outcome */
  note(named, outcome) {
    const { history, preblock, item } = this.#find(named);
    this.#known.delete(history);
    this.#known.set(history, { history, preblock: Math.max(preblock, outcome.preblock), item: Math.max(item, outcome.item ?? 0) });
    if (this.#known.size > HISTORIES_MAX) this.#known.delete([...this.#known.keys()][0]);
  }

  /** @param {string} history @returns {Position} */
  of(history) {
    return { ...this.#find(history), history };
  }

  /** A server that names no history counts as one of the latest, or else of the first that is named.
   * @param {string} history @returns {Position} */
  #find(history) {
    const start = { history, preblock: 0, item: 0 };
    if (!history) return [...this.#known.values()].at(-1) ?? start;
    const unnamed = this.#known.get("");
    if (unnamed) this.#known.set(history, { ...unnamed, history }).delete("");
    return this.#known.get(history) ?? start;
  }
}
