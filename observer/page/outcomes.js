/* Outcomes as a verdict, in detail and in a table. Only the status `applied` may look like a success. */

import {ACCOUNT, TOKEN, accountLink, actionText, idLink, link, preblockLink, shorten, tokenLink, withQuery} from './links.js';
import {fields, funds, note, section, table, untrusted} from './parts.js';
import {brief, make, whole} from './text.js';
import {learnTimes, timeOf} from './times.js';
import {countsUnit, inUnit} from './units.js';
import {learnWithdrawals, withdrawalState} from './withdrawals.js';

/** @typedef {import('./rollup.js').Outcome} Outcome */
/** @typedef {Outcome['events'][0]} Event */
/** @typedef {import('./parts.js').Part} Part */

const EFFECTS_SHOWN = 12;          // in one row
const ACTION_SHOWN = 200;          // characters in one row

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
export const result = outcome => [statusOf(outcome), ' ', Object.assign(untrusted(reasonOf(outcome)), {title: reasonOf(outcome)})];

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
export const payout = (transfer, isShort = false) => [...funds(transfer, isShort), ' to ', accountLink(transfer.to, isShort)];

/** @type {(outcome: Outcome, withdrawal: Outcome['withdrawals'][0], isShort?: boolean) => Part[]} */
const payoutWithState = (outcome, withdrawal, isShort) => [...payout(withdrawal, isShort), ' ', withdrawalState(outcome, withdrawal.id)];

/** @param {Outcome[]} outcomes */
const withdrawalsOf = outcomes => outcomes.flatMap(outcome => outcome.withdrawals.map(withdrawal => ({outcome, withdrawal})));

/**
 * The sections below a verdict.
 * @param {Outcome} outcome
 * @param {string} [followed] the withdrawal that the view is about
 * @returns {Promise<Part[]>}
 */
export async function details(outcome, followed) {
  await learnWithdrawals(withdrawalsOf([outcome]).sort((a, b) => Number(b.withdrawal.id === followed) - Number(a.withdrawal.id === followed)));
  const {sender, action, deposit, item, hash, events, debug, withdrawals, timer} = outcome;
  const event = (/** @type {Event} */ {name, fields: values}) => make('li', {}, make('h3', {}, untrusted(name)),
    fields(Object.entries(values).map(([field, value]) => [untrusted(field),
      countsUnit(field, values) ? inUnit(value) : TOKEN.test(value) ? tokenLink(value) : accountLink(value)])));
  return [
    fields([
      ['Action', action && actionText(action)],
      ['Sender', sender && accountLink(sender)],
      ['Deposit', deposit && payout({...deposit, to: deposit.receiver})],
      ['Timer', timer ? `${timer.id}, set for ${new Date(Number(timer.time)).toLocaleString()}` : null],
      ['Bridge item', item === null ? null : link('outcome/' + outcome.id, outcome.id)],
      ['Hash', item !== null && hash ? idLink('tx', hash) : null],
      ['Pre-block', [preblockLink(outcome.preblock), outcome.position === null ? '' : `, position ${whole(outcome.position)}`]],
      ['Fee', deposit || timer ? null : inUnit(outcome.fee)],
      ['Steps', whole(outcome.steps)],
    ]),
    events.length ? section('Events', make('ol', {id: 'events'}, ...events.map(event))) : '',
    withdrawals.length ? section('Withdrawals',
      fields(withdrawals.map(one => [link('outcome/' + one.id, one.id), payoutWithState(outcome, one)]))) : '',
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
    [i ? ', ' : ' ', make('span', {className: 'soft'}, untrusted(field)), ' ', countsUnit(field, values) ? inUnit(value) : show(value)])];
}

/** @type {(outcome: Outcome) => Part[]} */
function title({kind, action, deposit}) {
  if (deposit) return ['Deposit of ', ...payout({...deposit, to: deposit.receiver}, true)];
  if (!action) return [KINDS[kind]];
  return [kind === 'forced' ? 'Forced: ' : '',
    actionText(action.length > ACTION_SHOWN ? action.slice(0, ACTION_SHOWN - 1) + '…' : action, true)];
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
function effects(outcome, subject) {
  const {sender, events, withdrawals} = outcome;
  /** @param {(?string)[]} values */
  const concerns = values => !subject || [sender, ...values].some(value => isSubject(value, subject));
  return [...events.filter(event => concerns(Object.values(event.fields))).map(event => eventLine(event, subject)),
    ...withdrawals.filter(({to, token}) => concerns([to, token])).map(one =>
      [link('outcome/' + one.id, one.id), ': ', ...subject ? payoutWithState(outcome, one, true) : payout(one, true)])];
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
    more > 0 ? make('p', {className: 'effect soft', textContent: `and ${whole(more)} more in `}, outcomeLink(outcome)) : ''];
}

/**
 * An account's table has the fees that it paid, so that the table adds up to its balance.
 * @param {Outcome[]} outcomes
 * @param {string} [subject] the page's account or token
 */
export async function outcomeTable(outcomes, subject) {
  const hasFees = ACCOUNT.test(subject ?? '');
  /** @param {Outcome} outcome */
  const paid = ({sender, fee}) => hasFees ? [isSubject(sender, subject) ? inUnit(fee) : ''] : [];
  await Promise.all([learnTimes(outcomes.map(({preblock}) => preblock)), learnWithdrawals(subject ? withdrawalsOf(outcomes) : [])]);
  return table(['Time', 'Id', 'Outcome', 'Content', ...hasFees ? ['Fee'] : [], 'Sender', 'Pre-block', 'Finality'],
    outcomes.map(outcome => [timeOf(outcome.preblock), outcomeLink(outcome), result(outcome),
      subject ? story(outcome, subject) : summary(outcome), ...paid(outcome), outcome.sender ? accountLink(outcome.sender, true) : '',
      preblockLink(outcome.preblock), outcome.finality]));
}

/** @param {{outcome: Outcome, withdrawal: Outcome['withdrawals'][0]}[]} rows */
export async function withdrawalTable(rows) {
  await Promise.all([learnTimes(rows.map(({outcome}) => outcome.preblock)), learnWithdrawals(rows)]);
  return table(['Time', 'Id', 'State', 'Payout', 'Made by', 'Pre-block', 'Finality'],
    rows.map(({outcome, withdrawal}) => [timeOf(outcome.preblock), link('outcome/' + withdrawal.id, withdrawal.id, 'mono'),
      withdrawalState(outcome, withdrawal.id), payout(withdrawal, true),
      [outcome.kind === 'deposit' && outcome.status === 'failed' ? 'Refund of ' : '', outcomeLink(outcome)],
      preblockLink(outcome.preblock), outcome.finality]));
}
