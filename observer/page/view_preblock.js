/* The view of one pre-block: its transactions with their outcomes, and the bridge's items that ran with it. */

import {HASH, link, shorten, withQuery} from './links.js';
import {ask} from './observer.js';
import {outcomeLink, outcomeTable, result, summary} from './outcomes.js';
import {buttons, dateAndTime, fields, heading, note, section, table, untrusted} from './parts.js';
import {Problem} from './problems.js';
import {askIfKnown, askOutcomesOf, askRollup} from './rollup.js';
import {make, plural, readable, volume, whole} from './text.js';

/** @typedef {import('./rollup.js').Outcome} Outcome */
/** @typedef {import('./parts.js').Part} Part */
/** @typedef {{index: number, transactions: number, bytes: number}} Preblock */

const PAGE = 25;
const TEXT_BYTES_MAX = 2000;       // average size above which the transactions' bytes are not asked for

/**
 * @param {Preblock} block
 * @param {number} from
 * @param {Outcome[]} outcomes
 */
async function transactions(block, from, outcomes) {
  const {index} = block, data = block.bytes < TEXT_BYTES_MAX * block.transactions ? 1 : 0;
  /** @type {{items: {position: number, hash: string, size: number, data?: string}[], next: ?number}} */
  const {items, next} = await ask(withQuery(`preblocks/${index}/transactions`, {position: from, limit: PAGE, data}));
  const rows = items.map(({position, hash, size, data: bytes}) => {
    const outcome = outcomes.find(one => one.id === hash && one.position === position), text = readable(bytes);
    return [whole(position),
      outcome ? outcomeLink(outcome) : link(withQuery('tx/' + hash, {preblock: index, position}), shorten(hash), 'mono'),
      outcome ? result(outcome) : make('span', {className: 'soft', textContent: 'unknown'}),
      outcome && (outcome.action || !text) ? summary(outcome) : untrusted(text ?? ''), whole(size), outcome?.finality ?? ''];
  });
  return section('Transactions', table(['Position', 'Hash', 'Outcome', 'Content', 'Bytes', 'Finality'], rows), buttons({
    'Earlier transactions': from > 0 && `preblock/${index}?position=${Math.max(0, from - PAGE)}`,
    'Later transactions': next !== null && `preblock/${index}?position=${next}`,
  }));
}

/** @param {Record<string, ?{level: number}>} block */
function progress({posted, applied, finalized}) {
  const steps = Object.entries({posted, executed: applied, finalized}).flatMap(([word, step]) =>
    step ? [`${word} at level ${whole(step.level)}`] : []);
  return steps.join(', ') || 'not seen there yet';
}

/**
 * @param {import('./links.js').Route} route
 * @returns {Promise<Part[]>}
 */
export async function preblockView({id, query}) {
  if (!/^\d{1,18}$/.test(id) && !HASH.test(id)) throw new Problem('A pre-block has an index, or a digest of 64 hex digits.');
  const [block, {rollup, trouble}] = await Promise.all([askIfKnown('preblocks/' + id), askRollup()]);
  if (!block) {
    const {first, last} = (await ask('status')).archive;
    return [heading('Pre-block not found', id),
      note(last ? `This observer has pre-blocks ${whole(first)} to ${whole(last)}.` : 'This observer has no pre-block yet.')];
  }
  const {outcomes, next} = trouble ? {outcomes: [], next: null} : await askOutcomesOf(block.index);
  const items = outcomes.filter(({kind}) => kind !== 'transaction');
  const batches = `${whole(block.batches)} ${block.batches === 1 ? 'batch' : 'batches'}`;
  const contents = block.handover ? `Handover: epoch ${block.epoch} ends, and names the next committee` :
    plural(block.transactions, 'transaction') + (items.length ? ` and ${plural(items.length, 'other item')}` : '');
  return [
    heading('Pre-block ' + whole(block.index), block.digest),
    fields([
      ['Contents', contents],
      ['Size', block.batches ? `${batches} of ${volume(block.bytes)}, with headers and length prefixes` : null],
      ['Time', dateAndTime(block.timestamp)],
      ['Round', `${whole(block.round)} of epoch ${block.epoch}`],
      ['On L1', rollup || block.posted ? progress(block) : null],
      ['Bridge', block.delayed ? `the first ${plural(block.delayed, 'item')} of its log run before these transactions` : null],
    ]),
    buttons({
      'Previous': block.index > 1 && `preblock/${block.index - 1}`,
      'Next': `preblock/${block.index + 1}`,
      'Show in the graph': `?preblock=${block.index}`,
    }),
    items.length ? section('Deposits, forced transactions and other items', await outcomeTable(items.slice(0, 200))) : '',
    block.transactions ? await transactions(block, Math.max(0, Number(query.get('position')) || 0), outcomes) : '',
    trouble ? note(trouble) : '',
    next !== null || items.length > 200 ? note('This pre-block has more outcomes than the page shows. The API lists them all.') : '',
  ];
}
