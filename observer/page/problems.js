/* What a visitor reads when something fails. The texts of the browser and of a failing server name URLs, hosts and internals, so
 * only a `Problem` is shown as it is. */

export class Problem extends Error {
  /** @type {number} Of the answer. 0: none came, or the page itself found the problem. */
  status = 0;
  code = '';
  /** @type {import('./rollup.js').Outcome | undefined} */
  outcome;
}

export const NO_ANSWER = 'The observer does not answer.';
const BEHIND = 'The server is catching up.';
const OTHER_CHAIN = 'This link is from an earlier history of the rollup.';

/** @type {Record<string, string>} By the codes of docs/reference/http.md#errors. */
const MEANINGS = {
  unauthenticated: 'This observer answers only programs that have a token.',
  bad_cursor: OTHER_CHAIN,
  wrong_chain: OTHER_CHAIN,
  busy: 'The server is busy.',
  resource_exhausted: 'The server is busy.',
  bad_table: 'The table is damaged, or of a later format.',
  no_outcomes: 'This rollup’s kernel reports no outcomes.',
  no_sequencer: 'This observer has no contact with a rollup.',
  rollup_failed: 'The rollup node does not answer.',
  consensus_down: 'The committee does not answer.',
  sequencer_down: 'The sequencer does not answer.',
  no_state: 'The sequencer is loading its state.',
  incomplete: 'The sequencer may lack this outcome.',
  behind: BEHIND,
  replica_behind: BEHIND,
  uncertain: 'The committee has not ordered it yet.',
};

/**
 * A server's own words are kept only if they say what was wrong with the request.
 * @param {number} status
 * @param {?{code?: string, message?: string, outcome?: import('./rollup.js').Outcome}} answer
 */
export function problemOf(status, answer) {
  const {code = '', message, outcome} = answer ?? {};
  const text = MEANINGS[code] ?? (code && status < 500 && message || 'The observer cannot answer now.');
  return Object.assign(new Problem(text), {status, code, outcome});
}

/** @param {unknown} error */
export function messageOf(error) {
  if (error instanceof Problem) return error.message;
  console.error(error);
  return 'The page cannot make sense of the observer’s answer.';
}
