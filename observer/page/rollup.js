/* Questions about the rollup, which the observer forwards to its sequencer. */

import {net} from './facts.js';
import {withQuery} from './links.js';
import {ask} from './observer.js';
import {messageOf} from './problems.js';
import {setUnit} from './units.js';

/**
 * The types are schemas of /openapi.json.
 * @typedef {object} Outcome
 * @property {string} id
 * @property {'transaction' | 'forced' | 'deposit' | 'end_block' | 'timer'} kind
 * @property {'applied' | 'failed' | 'refused' | 'duplicate'} status
 * @property {string} cause
 * @property {?string} reason
 * @property {'optimistic' | 'final'} finality
 * @property {number} preblock
 * @property {?number} position
 * @property {?string} hash
 * @property {?number} item
 * @property {?string} sender
 * @property {?string} action
 * @property {string} fee
 * @property {number} steps
 * @property {{name: string, fields: Record<string, string>}[]} events
 * @property {string[]} debug
 * @property {?{amount: string, token: ?string, receiver: string}} deposit
 * @property {{id: string, amount: string, token: ?string, to: string}[]} withdrawals
 * @property {boolean} truncated
 * @property {{id: string, time: string, data: string}} [timer]
 */

/**
 * @typedef {object} Rollup
 * @property {string} address
 * @property {number} preblock
 * @property {number} finalized
 * @property {boolean} outcomes
 * @property {boolean} [wrapped]
 * @property {number} [rewinds]
 * @property {?number} complete_from
 * @property {string[]} wallets
 * @property {{call: string, byte: string, million_steps: string}} fees
 * @property {?import('./units.js').Unit} [unit]
 * @property {?{exits_work: boolean}} [halt]
 * @property {?{kind: string, state: string, notice_ends: ?number}[]} [announcements]
 * @property {?{contract: string, replacement: ?{level: number, refuses_submissions: boolean}}} [governance]
 * @property {?{contract: string, items: number, applied: number, locked: string, withdrawals: number,
 *   tokens: ?{token: string, locked: string}[]}} bridge
 */

/* A page of a filtered list can be short or empty, so one list takes up to this many requests. */
const REQUESTS_MAX = 10;

/**
 * Null if the observer answers 404.
 * @param {string} path
 * @returns {Promise<any>}
 */
export const askIfKnown = path => ask(path).catch(error => error.code === 'not_found' ? null : Promise.reject(error));

/** @type {number | undefined} After `dsn rewind`, the pre-blocks and times that the page remembers are wrong. */
let rewinds;

/**
 * `trouble` says why there are no outcomes, and is empty if there are.
 * @returns {Promise<{rollup: ?Rollup, trouble: string}>}
 */
export async function askRollup() {
  if (!net.rollup) return {rollup: null, trouble: 'This observer has no contact with a rollup.'};
  try {
    const rollup = await ask('rollup');
    if ((rewinds ??= rollup.rewinds) !== rollup.rewinds) location.reload();
    setUnit(rollup.unit ?? null);
    if (rollup.wrapped) return {rollup, trouble: 'This rollup’s kernel is wrapped, and reports no outcomes. Its results are in its state.'};
    return {rollup, trouble: rollup.outcomes ? '' : 'This rollup’s kernel reports no outcomes.'};
  } catch (error) {
    return {rollup: null, trouble: `${messageOf(error)} This page keeps trying.`};
  }
}

/**
 * Up to `count` outcomes. `next` is the `after` for the rest, or null at the end.
 * @param {import('./links.js').Query} query
 * @param {number} count
 * @returns {Promise<{outcomes: Outcome[], next: ?string}>}
 */
export async function askOutcomes(query, count) {
  const outcomes = [];
  let after = query.after;
  for (let i = 0; i < REQUESTS_MAX && outcomes.length < count; i++) {
    const page = await ask(withQuery('outcomes', {...query, after, limit: Math.min(1000, count - outcomes.length)}));
    outcomes.push(...page.outcomes);
    if (!page.more) return {outcomes, next: null};
    after = page.cursor;
  }
  return {outcomes, next: `${after}`};
}

/** @param {number} preblock */
export const askOutcomesOf = preblock => askOutcomes({preblock}, 1000 * REQUESTS_MAX);
