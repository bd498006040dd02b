/* The view of one transaction: its outcome first, then its way through the committee and L1. */

import {HASH, link, preblockLink, withQuery} from './links.js';
import {ask} from './observer.js';
import {KINDS, details, noVerdict, verdict} from './outcomes.js';
import {dateAndTime, fields, heading, note, section, table, untrusted} from './parts.js';
import {copyProof, locate, timeline} from './path.js';
import {Problem} from './problems.js';
import {askIfKnown, askOutcomesOf, askRollup} from './rollup.js';
import {make, plural, readable, whole} from './text.js';

/** @typedef {import('./rollup.js').Outcome} Outcome */
/** @typedef {import('./parts.js').Part} Part */
/** @typedef {{preblock: number, position: number, timestamp: number}} Place */

/**
 * The outcome of the copy that the query names, or else the one that the hash finds.
 * @param {string} hash
 * @param {URLSearchParams} query
 * @returns {Promise<?Outcome>}
 */
async function askOutcome(hash, query) {
  if (!query.has('preblock')) return askIfKnown('outcomes/' + hash);
  const {outcomes} = await askOutcomesOf(Number(query.get('preblock')));
  return outcomes.find(({id, position}) => id === hash && position === Number(query.get('position'))) ?? null;
}

/**
 * @param {string} hash
 * @param {Place[]} places
 */
const copies = (hash, places) => section('Copies',
  note('The committee ordered these bytes more than once. Each copy has its own outcome, and a call runs at most once.'),
  table(['Copy', 'Pre-block', 'Position', 'Time'], places.map(({preblock, position, timestamp}, i) =>
    [link(withQuery('tx/' + hash, {preblock, position}), `Copy ${i + 1}`), preblockLink(preblock), whole(position),
      dateAndTime(timestamp)])));

/**
 * @param {{hash: string, size: number, data: ?string}} transaction
 * @param {Place} place
 * @returns {Promise<HTMLElement>}
 */
async function ordering({hash, size, data}, place) {
  const proof = make('button', {id: 'its-proof', textContent: 'Copy its proof'}), text = readable(data);
  proof.onclick = () => copyProof(proof, hash, place.preblock);
  return section('Ordering', timeline(await locate(place)), fields([
    ['Time', dateAndTime(place.timestamp)],
    ['Size', plural(size, 'byte')],
    ['Text', text && untrusted(text)],
    ['Bytes', data && make('span', {className: 'mono bytes', textContent: data})],
  ]), make('p', {className: 'buttons'}, proof), note('The proof shows that the committee ordered it, and not that it succeeded.'));
}

/**
 * @param {import('./links.js').Route} route
 * @returns {Promise<Part[]>}
 */
export async function transactionView({id, query}) {
  const hash = id.toLowerCase();
  if (!HASH.test(hash)) throw new Problem('A transaction’s hash has 64 hex digits.');
  const [transaction, {trouble}] = await Promise.all([askIfKnown('transactions/' + hash), askRollup()]);
  const outcome = trouble ? null : await askOutcome(hash, query);
  if (!transaction && !outcome) {
    return [heading('Transaction not found', hash), note('It is not ordered yet, was refused before ordering, or is older than ' +
      'this observer’s archive. This page keeps looking for it. ', trouble)];
  }
  /** @type {Place[]} */
  const places = transaction?.places ?? [];
  const at = outcome ?? {preblock: Number(query.get('preblock')), position: Number(query.get('position'))};
  /** @type {Place | undefined} */
  let place = places.find(({preblock, position}) => preblock === at.preblock && position === at.position);
  if (!place && transaction?.next && outcome?.kind === 'transaction') {
    place = (await ask(withQuery('transactions/' + hash, {after: at.preblock - 1, position: at.position}))).places[0];
  }
  if (!outcome) place ??= places[0];
  return [
    heading(KINDS[outcome?.kind ?? 'transaction'], hash),
    outcome ? verdict(outcome) : noVerdict(trouble || 'The sequencer has not computed it yet, or no longer has it.'),
    outcome?.status === 'duplicate' && query.has('preblock') ? note(link('tx/' + hash, 'Show the copy that ran')) : '',
    ...outcome ? await details(outcome) : [],
    place && outcome?.kind !== 'forced' ? await ordering(transaction, place) : '',
    places.length > (outcome?.kind === 'forced' ? 0 : 1) ? copies(hash, places) : '',
  ];
}
