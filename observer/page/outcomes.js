/* Outcomes as a verdict, in detail and in a table. Only the status `applied` may look like a success. */

import {TOKEN, accountLink, link, preblockLink, shorten, tokenLink, withQuery} from './links.js';
import {fields, funds, note, section, table, untrusted} from './parts.js';
import {make, whole} from './text.js';

/** @typedef {import('./rollup.js').Outcome} Outcome */
/** @typedef {import('./parts.js').Part} Part */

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
  const event = (/** @type {Outcome['events'][0]} */ {name, fields: values}) => make('li', {}, make('h3', {}, untrusted(name)),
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

/** @type {(outcome: Outcome) => Part[]} */
export function summary({kind, action, deposit}) {
  if (deposit) return ['Deposit of ', ...payout({...deposit, to: deposit.receiver}, true)];
  if (!action) return [KINDS[kind]];
  return [kind === 'forced' ? 'Forced: ' : '', untrusted(action.length > 120 ? action.slice(0, 119) + '…' : action)];
}

/** @param {Outcome[]} outcomes */
export const outcomeTable = outcomes => table(['Id', 'Outcome', 'Content', 'Sender', 'Pre-block', 'Finality'],
  outcomes.map(outcome => [outcomeLink(outcome), result(outcome), summary(outcome),
    outcome.sender ? accountLink(outcome.sender, true) : '', preblockLink(outcome.preblock), outcome.finality]));

/** @param {{outcome: Outcome, withdrawal: Outcome['withdrawals'][0]}[]} rows */
export const withdrawalTable = rows => table(['Id', 'Payout', 'Made by', 'Pre-block', 'Finality'],
  rows.map(({outcome, withdrawal}) => [link('outcome/' + withdrawal.id, withdrawal.id, 'mono'), payout(withdrawal, true),
    [outcome.kind === 'deposit' && outcome.status === 'failed' ? 'Refund of ' : '', outcomeLink(outcome)],
    preblockLink(outcome.preblock), outcome.finality]));
