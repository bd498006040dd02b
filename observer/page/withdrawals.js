/* How far a withdrawal has come. The final state says which outbox message has it, and whether the bridge has acknowledged that
 * message. Until then, the rollup node says whether L1 would execute it. rollup-kernel/kernel/withdrawals.h has the paths. */

import {withQuery} from './links.js';
import {ask} from './observer.js';
import {note} from './parts.js';
import {make} from './text.js';

/** @typedef {import('./rollup.js').Outcome} Outcome */
/** @typedef {keyof typeof STATES} State */
/** @typedef {{first: number, count: number, level: number, index: number}} Message */
/** @typedef {{state: ?State, first: number, askAt: number}} Followed `first`: where the search for its message begins */

const MESSAGE_WITHDRAWALS_MAX = 16;
const FOLLOWED_MAX = 8;            // in one view, because each takes several requests to the rollup node
const KNOWN_MAX = 500;
const KNOWN_MS = 3000;             // until a state is asked for again: after a reload, `dsn dev` undoes even a payment
const WAIT_MS = 1000;              // after which a view is shown without the states that are missing

const STATES = {
  queued: {word: 'Queued', tone: 'plain', meaning: 'No final block of L1 has it in the rollup’s outbox yet.'},
  pending: {word: 'Pending', tone: 'plain',
    meaning: 'It is in the rollup’s outbox, and waits until L1 has cemented the rollup’s state. On Tezos that takes two weeks.'},
  executable: {word: 'Executable', tone: 'plain',
    meaning: 'Anyone can now execute it on L1, with “dsn bridge execute”. The operator normally does.'},
  paid: {word: '✓ Paid', tone: 'good', meaning: 'L1 has executed it, and the bridge has credited the receiver. “dsn bridge claim” ' +
    'moves the credit to the receiver’s wallet. This page cannot see whether that has happened.'},
  expired: {word: 'Expired', tone: 'bad', meaning: 'Nobody executed it in time. The funds are not lost: “dsn bridge resend” sends it again.'},
  sent: {word: 'Sent', tone: 'plain', meaning: 'The rollup has sent it to L1. The rollup node does not say that it still waits, and ' +
    'the bridge has not confirmed a payment. A bridge of version 1 never confirms one.'},
  unknown: {word: 'Unknown', tone: 'plain', meaning: 'The rollup’s final state cannot be read now.'},
};

const TZ5_MEANING = 'L1 pays a tz5 account only before protocol 027. From then on, an unpaid withdrawal to one is lost.';

/** @type {Record<string, State>} By the rollup node's word. */
const WAITING = {pending: 'pending', executable: 'executable', lost: 'expired'};

/** @type {Map<string, Followed>} */
const known = new Map();

/** @type {(path: string) => Promise<?string>} */
const finalValue = async path => (await ask(withQuery('state', {path, final: 'true'}))).value;

/**
 * A message is stored with its first withdrawal.
 * @param {number} number
 * @param {number} from
 * @returns {Promise<?Message>}
 */
async function findMessage(number, from) {
  for (let first = from; first > Math.max(0, number - MESSAGE_WITHDRAWALS_MAX); first--) {
    const hex = await finalValue(`/withdrawals/${first}/message`);
    if (hex === null) continue;
    const [count, level, index] = (hex.match(/.{8}/g) ?? []).map(word => parseInt((word.match(/../g) ?? []).reverse().join(''), 16));
    return number < first + count ? {first, count, level, index} : null;
  }
  return null;
}

/**
 * A node omits an executed message, but also one that it has forgotten. So only the bridge's acknowledgement means paid.
 * @param {Message} message
 * @returns {Promise<State>}
 */
async function askMessage({first, level, index}) {
  if (await finalValue(`/withdrawals/${first}/paid`) !== null) return 'paid';
  /** @type {{outbox_level: number, status: string, messages: {message_index: number}[]}[]} */
  const outboxes = await ask(withQuery('../local/outbox/pending', {outbox_level: level})).catch(() => []);
  const outbox = outboxes.find(one => one.outbox_level === level && one.messages.some(({message_index: i}) => i === index));
  return WAITING[outbox?.status ?? ''] ?? 'sent';
}

/**
 * @param {number} number
 * @param {number} from where its message was last time. A reload of the kernel can put it into another.
 * @returns {Promise<{first: number, state: State}>}
 */
async function askState(number, from) {
  const message = await findMessage(number, from);
  if (message) return {first: message.first, state: await askMessage(message)};
  return from < number ? askState(number, number) : {first: number, state: 'queued'};
}

/** @param {string} id */
async function learn(id) {
  const number = Number(id.split('-')[1]), followed = known.get(id) ?? {state: null, first: number, askAt: 0};
  if (performance.now() < followed.askAt) return;
  known.set(id, Object.assign(followed, {askAt: Infinity}));
  const found = await askState(number, followed.first).catch(() => ({state: 'unknown'}));
  Object.assign(followed, found, {askAt: performance.now() + KNOWN_MS});
}

/**
 * Asks for the states that `withdrawalState` shows. The number of an optimistic withdrawal may become another's, so it is not asked for.
 * @param {{outcome: Outcome, withdrawal: {id: string}}[]} rows
 */
export async function learnWithdrawals(rows) {
  if (known.size > KNOWN_MAX) known.clear();
  const ids = rows.filter(({outcome}) => outcome.finality === 'final').map(({withdrawal}) => withdrawal.id);
  await Promise.race([Promise.all(ids.slice(0, FOLLOWED_MAX).map(learn)), new Promise(done => setTimeout(done, WAIT_MS))]);
  for (const id of ids.slice(FOLLOWED_MAX)) known.delete(id);
}

/**
 * Empty while the state is not known.
 * @param {Outcome} outcome
 * @param {string} id of one of its withdrawals
 * @returns {HTMLElement | ''}
 */
export function withdrawalState(outcome, id) {
  const state = stateOf(outcome, id);
  return state ? make('b', {className: 'status ' + state.tone, textContent: state.word, title: state.meaning}) : '';
}

/** @type {(outcome: Outcome, id: string) => ?typeof STATES[State]} */
function stateOf({finality, withdrawals}, id) {
  const state = finality === 'final' ? known.get(id)?.state : 'queued';
  if (!state) return null;
  const isAtRisk = state !== 'paid' && withdrawals.some(one => one.id === id && one.to.startsWith('tz5'));
  return isAtRisk ? {...STATES[state], meaning: TZ5_MEANING} : STATES[state];
}

/** @type {(outcome: Outcome, id: string) => HTMLElement} */
export function withdrawalVerdict(outcome, id) {
  const state = stateOf(outcome, id);
  const stage = (/** @type {typeof STATES[State]} */ one) =>
    make('li', {textContent: one.word.replace('✓ ', ''), ariaCurrent: one.word === state?.word ? 'step' : null});
  return make('div', {id: 'payout', className: state?.tone ?? 'plain'},
    make('p', {}, withdrawalState(outcome, id) || 'Asking the rollup node'), note(state?.meaning ?? ''),
    make('ol', {className: 'stages'}, ...[STATES.queued, STATES.pending, STATES.executable, STATES.paid].map(stage)));
}
