/* The views that come from the sequencer alone: outcomes, an account, a token, the bridge and one of its items. */

import {copyButton} from './copy.js';
import {ACCOUNT, OUTCOME_ID, TOKEN, link, withQuery} from './links.js';
import {KINDS, details, outcomeLink, outcomeTable, payout, verdict, withdrawalTable} from './outcomes.js';
import {buttons, choices, fields, funds, heading, mono, note, section, tez} from './parts.js';
import {Problem} from './problems.js';
import {askIfKnown, askOutcomes, askRollup} from './rollup.js';
import {balances} from './rows.js';
import {make, whole} from './text.js';
import {hasUnit, inUnit} from './units.js';
import {withdrawalVerdict} from './withdrawals.js';

/** @typedef {import('./rollup.js').Outcome} Outcome */
/** @typedef {import('./rollup.js').Rollup} Rollup */
/** @typedef {import('./parts.js').Part} Part */
/** @typedef {(route: import('./links.js').Route) => Promise<Part[]>} View */

const PAGE = 25, EXCERPT = 8;
const TOKENS_LISTED = 32;           // by /v1/rollup, at most
const PAYOUT = 'A withdrawal is pending until L1 has cemented the rollup’s state. It is then executable, and paid once someone executes it.';
const NO_UNIT = 'The application does not name its unit, so its fees and the amounts in its events are plain numbers.';
const WRAPPED_BRIDGE = 'This rollup’s kernel is wrapped, and has its own contracts on L1. It gets their transfers, and direct ' +
  'messages, even if the committee ignores them. The command “dsn bridge withdrawals” lists its outbox.';

/**
 * The newest outcomes that pass the filter, and links to more at `path`.
 * @param {string} path
 * @param {{account?: string, token?: string, kind?: ?string, after?: ?string}} filter
 * @param {number} count
 * @returns {Promise<Part[]>}
 */
async function newest(path, filter, count) {
  const {outcomes, next} = await askOutcomes({...filter, order: 'desc'}, count), {kind, after} = filter;
  return [
    outcomes.length ? await outcomeTable(outcomes, filter.account ?? filter.token) :
      note(next ? 'None among the outcomes that were examined so far.' : 'None.'),
    buttons({Newest: Boolean(after) && withQuery(path, {kind}), Older: next && withQuery(path, {kind, after: next})}),
  ];
}

/** @param {Rollup} rollup */
const horizon = ({complete_from: from}) =>
  from !== null && from > 1 ? note(`The sequencer may lack outcomes from before pre-block ${whole(from)}.`) : '';

/** @param {Rollup} rollup */
function replacementNote({governance}) {
  if (!governance?.replacement) return '';
  const {level, refuses_submissions: refuses} = governance.replacement;
  return make('p', {className: 'alert'}, `The governance replaces the committee at L1 level ${whole(level)}. That drops every transaction ` +
    `that L1 has not applied by then.${refuses ? ' The sequencer takes no more.' : ''}`);
}

/**
 * For the network's view. Empty without a rollup.
 * @type {View}
 */
export async function latestView() {
  const {rollup, trouble} = await askRollup();
  if (!rollup) return [];
  return [section('Latest outcomes', note('Rollup ', mono(rollup.address), copyButton(rollup.address)), replacementNote(rollup),
    ...trouble ? [note(trouble)] : await newest('outcomes', {}, 5))];
}

/** @type {View} */
export async function outcomesView({query}) {
  const {rollup, trouble} = await askRollup(), kind = query.get('kind');
  if (!rollup) return [heading('Rollup'), note(trouble)];
  const {call, byte, million_steps: steps} = rollup.fees;
  const notice = rollup.halt?.exits_work === false ? 'no exit works, but the notice runs until level' : 'exits are safe before level';
  const facts = fields([
    ['State', `optimistic to pre-block ${whole(rollup.preblock)}, final to ${whole(rollup.finalized)}`],
    ['Wallets', rollup.wallets.join(', ') || null],
    ['Fees', rollup.wallets.length ?
      [inUnit(call), ' for a call, ', inUnit(byte), ' for each byte, and ', inUnit(steps), ' for a million steps'] : null],
    ['Announced', rollup.announcements?.map(({kind, state, notice_ends: level}) =>
      `new ${kind}: ${state === 'notice' ? `${notice} ${whole(level ?? 0)}` : 'the notice has ended'}`).join('; ') || null],
    ['Governance', rollup.governance ? [mono(rollup.governance.contract), copyButton(rollup.governance.contract)] : null],
  ]);
  if (trouble) return [heading('Rollup', rollup.address), replacementNote(rollup), facts, note(trouble)];
  const filters = choices({'All': 'outcomes', 'Transactions': 'outcomes?kind=transaction', 'Deposits': 'outcomes?kind=deposit',
    'Forced transactions': 'outcomes?kind=forced'}, withQuery('outcomes', {kind}));
  return [heading('Rollup', rollup.address), replacementNote(rollup), facts,
    section('Outcomes', filters, ...await newest('outcomes', {kind, after: query.get('after')}, PAGE), horizon(rollup))];
}

/** @type {View} */
export async function accountView({id, query}) {
  if (!ACCOUNT.test(id)) throw new Problem('An account is an address: tz1, tz2, tz3, KT1 or 0x, and its digits.');
  const {rollup, trouble} = await askRollup();
  if (!rollup || trouble) return [heading('Account', id), rollup ? await balances(id) : '', note(trouble)];
  const [held, outcomes] = await Promise.all([balances(id), newest('account/' + id, {account: id, after: query.get('after')}, PAGE)]);
  return [heading('Account', id), held, section('Outcomes',
    note('Calls that it sent, deposits and withdrawals to it, and events that name it. ', hasUnit() ? '' : NO_UNIT),
    ...outcomes, horizon(rollup))];
}

/** @type {View} */
export async function tokenView({id, query}) {
  if (!TOKEN.test(id)) throw new Problem('A token is KT1…:ID for FA2, or KT1…:ticket:HEX.');
  const {rollup, trouble} = await askRollup(), head = heading(id.includes(':ticket:') ? 'Ticket' : 'FA2 token', id);
  if (!rollup || trouble) return [head, note(trouble)];
  const locked = rollup.bridge?.tokens?.find(({token}) => token === id)?.locked;
  return [head, fields([['Locked', locked && BigInt(locked).toLocaleString('en')]]), section('Outcomes',
    note('Its deposits and withdrawals, and events that name it. Amounts are in its smallest unit. Anyone can make a token.'),
    ...await newest('token/' + id, {token: id, after: query.get('after')}, PAGE), horizon(rollup))];
}

/** @type {View} */
export async function outcomeView({id}) {
  if (!OUTCOME_ID.test(id)) throw new Problem('An id is item-N, withdrawal-N, end-N or timer-N-K.');
  const {trouble} = await askRollup();
  /** @type {?Outcome} */
  const outcome = trouble ? null : await askIfKnown('outcomes/' + id);
  if (!outcome) {
    return [heading('Not found', id), note(trouble || 'The rollup has not run it yet, or the sequencer no longer has its ' +
      'outcome. This page keeps looking for it.')];
  }
  const withdrawal = outcome.withdrawals.find(one => one.id === id), parts = await details(outcome, id);
  if (!withdrawal) return [heading(KINDS[outcome.kind], id), verdict(outcome), ...parts];
  return [heading('Withdrawal', id), withdrawalVerdict(outcome, id), fields([['Payout', payout(withdrawal)], ['Made by', outcomeLink(outcome)]]),
    section('The outcome that made it', verdict(outcome), ...parts)];
}

/**
 * The withdrawals from number `last` down.
 * @param {number} last
 * @param {number} total
 * @returns {Promise<Part[]>}
 */
async function withdrawals(last, total) {
  const ids = Array.from({length: Math.min(last, EXCERPT)}, (_, i) => `withdrawal-${last - i}`);
  /** @type {(?Outcome)[]} */
  const outcomes = await Promise.all(ids.map(id => askIfKnown('outcomes/' + id)));
  const rows = outcomes.flatMap((outcome, i) =>
    outcome?.withdrawals.filter(({id}) => id === ids[i]).map(withdrawal => ({outcome, withdrawal})) ?? []);
  return [rows.length ? await withdrawalTable(rows) : '', ids.length ? note(PAYOUT) : note('None.'),
    rows.length < ids.length ? note('The sequencer lacks the outcomes of some of them.') : '',
    buttons({Newest: last < total && 'bridge', Older: last > EXCERPT && `bridge?before=${last - EXCERPT + 1}`})];
}

/** @type {View} */
export async function bridgeView({query}) {
  const {rollup, trouble} = await askRollup();
  if (rollup?.wrapped) return [heading('Bridge'), note(WRAPPED_BRIDGE)];
  if (!rollup?.bridge) return [heading('Bridge'), note(rollup ? 'This rollup has no bridge.' : trouble)];
  const {contract, items, applied, locked, withdrawals: total} = rollup.bridge, waiting = Math.max(0, items - applied);
  const tokens = (rollup.bridge.tokens ?? []).map(({token, locked: amount}) => make('div', {}, ...funds({amount, token}, true)));
  const head = [heading('Bridge', contract), fields([
    ['Locked', [tez(locked), ...tokens, tokens.length < TOKENS_LISTED ? '' : note('The rollup may hold more tokens.')]],
    ['Items from L1', `${whole(applied)} executed, ${whole(waiting)} waiting`],
    ['Next item', waiting ? link(`outcome/item-${applied + 1}`, `item-${applied + 1}`, 'mono') : null],
    ['Withdrawals', whole(total)],
  ])];
  if (trouble) return [...head, note(trouble)];
  const last = Math.max(0, Math.min(total, (Number(query.get('before')) || Infinity) - 1));
  const [deposits, forced, paid] = await Promise.all([newest('outcomes', {kind: 'deposit'}, EXCERPT),
    newest('outcomes', {kind: 'forced'}, EXCERPT), withdrawals(last, total)]);
  return [...head, section('Deposits', ...deposits), section('Forced transactions', ...forced), section('Withdrawals', ...paid),
    horizon(rollup)];
}
