/* The text that a visitor sends, followed through any outage until it has a result. Other bytes than a call run each time that they
 * are ordered, so the page resends them only with a ticket: docs/reference/http.md#resending. Without one, it looks for their hash. */

import {blocks} from './facts.js';
import {hashOf} from './hash.js';
import {shorten, withQuery} from './links.js';
import {ask, askTicket} from './observer.js';
import {reasonOf, result} from './outcomes.js';
import {copyProof, locate, stepsOf} from './path.js';
import {Problem, messageOf} from './problems.js';
import {askIfKnown, askOutcomesOf, askRollup} from './rollup.js';
import {$, brief, say, wait} from './text.js';
import {now, shown} from './time.js';

/**
 * @typedef {object} Own
 * @property {string} text
 * @property {string} hash
 * @property {number} sent when
 * @property {string} news what to say of it while it has no place
 * @property {{preblock: number, position: number}} [spot] its place
 * @property {any} [vertex] that names it
 */
/** @typedef {{preblock: number, outcome?: ?import('./rollup.js').Outcome, dropped?: boolean}} Receipt */

const RETRY_MS = 1000, OUTCOME_MS = 2000;
const UNTAKEN_CODES = ['consensus_down', 'sequencer_down', 'no_state', 'busy', 'resource_exhausted', 'replica_behind', 'stale_ticket'];
const DROPPED = 'The kernel’s wrapper dropped it, so it had no effect.';

/** @type {?Own} The last one that was sent from here. */
export let own = null;

/** @type {(id: string) => HTMLElement} */
const element = id => /** @type {HTMLElement} */ ($(id));

/** @param {number} ms */
const pause = ms => new Promise(done => setTimeout(done, ms));

export function writeOwn() {
  if (!own) return;
  const {text, sent, news, spot, vertex} = own;
  const steps = spot ? stepsOf({spot, vertex}).filter(([, when, word]) => word && when <= shown()) : [];
  const words = steps.map(([, when, word]) => `${word} after ${wait(when - sent)}`).join(', ');
  say('own', `“${brief(text)}” ${words ? `is ${words}.` : news}`);
}

/**
 * Repeats `attempt` until it has a result. It never settles once the visitor has sent another text.
 * @template T
 * @param {Own} item
 * @param {() => Promise<T>} attempt
 * @returns {Promise<NonNullable<T>>}
 */
async function persist(item, attempt, ms = RETRY_MS) {
  for (; item === own; await pause(ms)) {
    const found = await attempt().catch(error => void messageOf(error));
    if (found && item === own) return found;
  }
  return new Promise(() => {});
}

/**
 * Throws if the text was refused, and no copy of it can run. Null: a copy may run, and another would be a second transaction.
 * @param {Own} item
 * @returns {Promise<?Receipt>}
 */
async function submit(item) {
  for (let ticket = null, mayRun = false; item === own; await pause(RETRY_MS)) {
    let isSent = false;
    try {
      if (!mayRun) ticket = await askTicket();
      isSent = true;
      return await ask(withQuery('transactions', {ticket}), {method: 'POST', body: item.text});
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      const isUntaken = !isSent || UNTAKEN_CODES.includes(error.code), isRefused = !isUntaken && error.status >= 400 && error.status < 500;
      if (isRefused && !mayRun) throw error;
      if (mayRun && (isRefused || error.code === 'stale_ticket')) return null;
      mayRun ||= !isUntaken;
      if (mayRun && !ticket) return null;
      item.news = `is waiting. ${error.code === 'stale_ticket' ? '' : error.message} This page keeps trying.`;
      if (mayRun) offerLink(item);
    }
  }
  return null;
}

/** @param {Own} item @param {import('./links.js').Query} place */
function offerLink(item, place = {}) {
  if (item !== own) return;
  Object.assign(element('own-link'), {href: '#/' + withQuery('tx/' + item.hash, place),
    textContent: item.spot ? 'Details' : `Details of ${shorten(item.hash)}`});
  element('proof').hidden = !item.spot;
  element('own-links').hidden = false;
}

/**
 * The sequencer may compute the outcome after its answer, and L1 can change it until it is final.
 * @param {Own} item
 * @param {{preblock: number, position: number}} spot
 */
const followOutcome = (item, {preblock, position}) => persist(item, async () => {
  const {rollup, trouble} = await askRollup();
  if (trouble || document.hidden) return Boolean(rollup && trouble);
  const outcome = (await askOutcomesOf(preblock)).outcomes.find(one => one.id === item.hash && one.position === position);
  if (outcome && item === own) element('own-outcome').replaceChildren(...result(outcome));
  return outcome?.finality === 'final';
}, OUTCOME_MS);

/** @param {Own} item */
async function follow(item) {
  const {hash} = item, {archive} = await persist(item, () => ask('status').catch(error => {
    item.news = `is waiting. ${messageOf(error)} This page keeps trying.`;
  }));
  const receipt = await submit(item);
  item.news = receipt ? 'is on its way.' : 'was sent, and no answer came. It may still be ordered, so this page keeps looking for it.';
  if (!receipt) offerLink(item);
  else await persist(item, async () => blocks.at(-1)?.index >= receipt.preblock, 50);      // members know it first
  const after = receipt ? receipt.preblock - 1 : archive.last;
  const {places: [found]} = await persist(item, () => askIfKnown(withQuery('transactions/' + hash, {after})));
  Object.assign(item, await persist(item, () => locate(found)), {news: 'is on its way.'});
  const {outcome, dropped} = receipt ?? {}, place = {preblock: found.preblock, position: outcome?.position ?? found.position};
  element('own-outcome').replaceChildren(...outcome ? result(outcome) : dropped ? [DROPPED] : []);
  element('proof').onclick = () => copyProof(element('proof'), hash, place.preblock);
  offerLink(item, place);
  await followOutcome(item, place);
}

/** @param {string} text */
export function send(text) {
  const item = own = {text, hash: hashOf(text), sent: now(), news: 'is on its way.'};
  element('own-links').hidden = true;
  element('own-outcome').replaceChildren();
  writeOwn();
  follow(item).catch(error => {
    item.news = `was refused, and not ordered: ${error.outcome ? reasonOf(error.outcome) : messageOf(error).replace(/\.$/, '')}.`;
  });
}
