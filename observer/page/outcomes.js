/* Outcomes as a verdict, in detail and in a table. Only the status `applied` may look like a success. */

import {ACCOUNT, TOKEN, accountLink, link, preblockLink, shorten, tokenLink, withQuery} from './links.js';
import {fields, funds, note, section, table, untrusted} from './parts.js';
import {brief, make, whole} from './text.js';
import {learnTimes, timeOf} from './times.js';

/** @typedef {import('./rollup.js').Outcome} Outcome */
/** @typedef {Outcome['events'][0]} Event */
/** @typedef {import('./parts.js').Part} Part */

const EFFECTS_SHOWN = 4;           // in one row

export const KINDS = {transaction: 'Transaction', forced: 'Forced transaction', deposit: 'Deposit', end_block: 'End of a block',
  timer: 'Timer'};

const STATUSES = {
  applied: {word: '✓ Applied', tone: 'good', effect: 'The application ran, and its writes hold.'},
  failed: {word: '✕ Failed', tone: 'bad', effect: 'Its writes, events and withdrawals were undone.'},
  refused: {word: '✕ Refused', tone: 'bad', effect: 'It is no valid call, and changed nothing.'},
  duplicate: {word: 'Duplicate', tone: 'plain', effect: 'The same call ran before. This copy changed nothing.'},
};

/** @type {Record<string, string>} */
const SPECIAL_EFFECTS = {
  'deposit failed': 'The deposit is refunded on L1.',
  'timer refused': 'After a forced transaction or deposit, this pre-block has fewer timers.',
};

/** @type {Record<string, string>} */
const CAUSES = {
  application: 'the application gave no reason',
  trap: 'the application trapped',
  step_limit: 'the application exceeded its step limit',
  stack_limit: 'the application exceeded its stack limit',
  fee: 'the maximum fee is too low, or the sender cannot pay it',
  malformed: 'the bytes are no call that this rollup accepts',
  signature: 'the signature is invalid',
  expired: 'the call has expired',
  lifetime: 'the call expires too late',
};

const FINALITIES = {
  optimistic: 'Optimistic: the sequencer computed this ahead of L1. A forced transaction or deposit can still change it.',
  final: 'Final: this outcome can no longer change.',
};

/** @param {Outcome} outcome */
export const reasonOf = ({reason, cause}) => reason || (cause === 'none' ? '' : CAUSES[cause] ?? cause);

/** @type {(outcome: Outcome) => HTMLElement} */
export const statusOf = ({status}) => make('b', {className: 'status ' + STATUSES[status].tone, textContent: STATUSES[status].word});

/** @type {(outcome: Outcome) => Part[]} */
export const result = outcome => [statusOf(outcome), ' ', untrusted(reasonOf(outcome))];

/**
 * Takes the place of a verdict.
 * @param {string} why
 * @returns {HTMLElement}
 */
export const noVerdict = why => make('div', {id: 'verdict', className: 'plain'},
  make('p', {}, make('b', {textContent: 'Outcome unknown'})), note(why, ' A transaction that is ordered can still have failed.'));

/** @type {(outcome: Outcome) => HTMLElement} */
export function verdict(outcome) {
  const {tone, effect} = STATUSES[outcome.status];
  const special = SPECIAL_EFFECTS[`${outcome.kind} ${outcome.status}`];
  return make('div', {id: 'verdict', className: tone}, make('p', {}, ...result(outcome)),
    note(special ?? effect), note(FINALITIES[outcome.finality]));
}

/** @type {(transfer: {amount: string, token: ?string, to: string}, isShort?: boolean) => Part[]} */
const payout = (transfer, isShort = false) => [...funds(transfer, isShort), ' to ', accountLink(transfer.to, isShort)];

/**
 * The sections below a verdict.
 * @param {Outcome} outcome
 * @returns {Part[]}
 */
export function details(outcome) {
  const {sender, action, deposit, item, hash, events, debug, withdrawals, timer} = outcome;
  const event = (/** @type {Event} */ {name, fields: values}) => make('li', {}, make('h3', {}, untrusted(name)),
    fields(Object.entries(values).map(([field, value]) => [untrusted(field), TOKEN.test(value) ? tokenLink(value) : accountLink(value)])));
  return [
    fields([
      ['Action', action && untrusted(action)],
      ['Sender', sender && accountLink(sender)],
      ['Deposit', deposit && payout({...deposit, to: deposit.receiver})],
      ['Timer', timer ? `${timer.id}, set for ${new Date(Number(timer.time)).toLocaleString()}` : null],
      ['Bridge item', item === null ? null : link('outcome/' + outcome.id, outcome.id)],
      ['Hash', item !== null && hash ? link('tx/' + hash, hash, 'mono') : null],
      ['Pre-block', [preblockLink(outcome.preblock), outcome.position === null ? '' : `, position ${whole(outcome.position)}`]],
      ['Fee', deposit || timer ? null : BigInt(outcome.fee).toLocaleString('en') + ' in the application’s unit'],
      ['Steps', whole(outcome.steps)],
    ]),
    events.length ? section('Events', make('ol', {id: 'events'}, ...events.map(event))) : '',
    withdrawals.length ? section('Withdrawals', fields(withdrawals.map(one => [link('outcome/' + one.id, one.id), payout(one)]))) : '',
    debug.length ? section('Debug lines', make('ol', {id: 'debug', className: 'mono'},
      ...debug.map(line => make('li', {}, untrusted(line))))) : '',
    outcome.truncated ? note('Some events, debug lines or withdrawals did not fit into this outcome.') : '',
  ];
}

/**
 * A hash alone leads to the copy that ran first. Only a call that ran is sure to be that copy.
 * @param {Outcome} outcome
 */
export function outcomeLink({id, kind, status, sender, preblock, position}) {
  if (kind !== 'transaction') return link('outcome/' + id, id, 'mono');
  const isTheRun = sender !== null && (status === 'applied' || status === 'failed');
  return link(withQuery('tx/' + id, isTheRun ? {} : {preblock, position}), shorten(id), 'mono');
}

/**
 * A visitor can type an Ethereum address with capitals.
 * @type {(value: ?string, subject?: string) => boolean}
 */
const isSubject = (value, subject) => value === (subject?.startsWith('0x') ? subject.toLowerCase() : subject);

/**
 * A field's type is not known, so only its text shows that it is an account or a token.
 * @param {Event} event
 * @param {string} [subject] the page's account or token
 * @returns {Part[]}
 */
function eventLine({name, fields: values}, subject) {
  /** @param {string} value */
  const show = value => isSubject(value, subject) ? (TOKEN.test(value) ? 'this token' : 'this account') :
    TOKEN.test(value) ? tokenLink(value, true) : ACCOUNT.test(value) ? accountLink(value, true) : untrusted(brief(value));
  return [make('b', {}, untrusted(name)), ...Object.entries(values).flatMap(([field, value], i) =>
    [i ? ', ' : ' ', make('span', {className: 'soft'}, untrusted(field)), ' ', show(value)])];
}

/** @type {(outcome: Outcome) => Part[]} */
function title({kind, action, deposit}) {
  if (deposit) return ['Deposit of ', ...payout({...deposit, to: deposit.receiver}, true)];
  if (!action) return [KINDS[kind]];
  return [kind === 'forced' ? 'Forced: ' : '', untrusted(action.length > 120 ? action.slice(0, 119) + '…' : action)];
}

/**
 * One line. Without an action or a deposit, it tells the first thing that happened.
 * @param {Outcome} outcome
 * @returns {Part[]}
 */
export function summary(outcome) {
  if (outcome.action || outcome.deposit) return title(outcome);
  const [first, ...others] = [...effects(outcome), ...outcome.debug.map(line => [untrusted(brief(line))])];
  return [...title(outcome), ...first ? [': ', ...first] : [], others.length ? `, and ${whole(others.length)} more` : ''];
}

/**
 * A line for each event and withdrawal. With a subject, only for those that name it, unless it is the sender.
 * @param {Outcome} outcome
 * @param {string} [subject]
 * @returns {Part[][]}
 */
function effects({sender, events, withdrawals}, subject) {
  /** @param {(?string)[]} values */
  const concerns = values => !subject || [sender, ...values].some(value => isSubject(value, subject));
  return [...events.filter(event => concerns(Object.values(event.fields))).map(event => eventLine(event, subject)),
    ...withdrawals.filter(({to, token}) => concerns([to, token])).map(one => [link('outcome/' + one.id, one.id), ': ', ...payout(one, true)])];
}

/**
 * What an outcome did to an account or a token. Another account's action is only the occasion, so it is grey.
 * @param {Outcome} outcome
 * @param {string} subject
 * @returns {Part[]}
 */
function story(outcome, subject) {
  const lines = effects(outcome, subject), more = lines.length - EFFECTS_SHOWN;
  const isOccasion = lines.length > 0 && !outcome.deposit && !isSubject(outcome.sender, subject);
  return [make('p', {className: isOccasion ? 'soft' : ''}, ...title(outcome)),
    ...lines.slice(0, EFFECTS_SHOWN).map(line => make('p', {className: 'effect'}, ...line)),
    more > 0 ? make('p', {className: 'effect soft', textContent: `and ${whole(more)} more`}) : ''];
}

/**
 * @param {Outcome[]} outcomes
 * @param {string} [subject] the page's account or token
 */
export async function outcomeTable(outcomes, subject) {
  await learnTimes(outcomes.map(({preblock}) => preblock));
  return table(['Time', 'Id', 'Outcome', 'Content', 'Sender', 'Pre-block', 'Finality'],
    outcomes.map(outcome => [timeOf(outcome.preblock), outcomeLink(outcome), result(outcome),
      subject ? story(outcome, subject) : summary(outcome), outcome.sender ? accountLink(outcome.sender, true) : '',
      preblockLink(outcome.preblock), outcome.finality]));
}

/** @param {{outcome: Outcome, withdrawal: Outcome['withdrawals'][0]}[]} rows */
export async function withdrawalTable(rows) {
  await learnTimes(rows.map(({outcome}) => outcome.preblock));
  return table(['Time', 'Id', 'Payout', 'Made by', 'Pre-block', 'Finality'],
    rows.map(({outcome, withdrawal}) => [timeOf(outcome.preblock), link('outcome/' + withdrawal.id, withdrawal.id, 'mono'),
      payout(withdrawal, true), [outcome.kind === 'deposit' && outcome.status === 'failed' ? 'Refund of ' : '', outcomeLink(outcome)],
      preblockLink(outcome.preblock), outcome.finality]));
}
