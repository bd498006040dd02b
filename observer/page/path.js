/* The way of one transaction from its client to the rollup, on a logarithmic axis; its proof. */

import {copy} from './copy.js';
import {blocks, isPresent, nameOf, net} from './facts.js';
import {link} from './links.js';
import {ask} from './observer.js';
import {Problem} from './problems.js';
import {clamp, make, wait, whole} from './text.js';

/* A place of a transaction, with the vertex that proposed it. Above namespace 0 that is not known, and the pre-block
 * gives the round and time. */
export async function locate(spot) {
  const {epoch, vertices, round, timestamp} = await ask('preblocks/' + spot.preblock);
  let before = 0;
  const vertex = vertices.find(({transactions}) => (before += transactions) > spot.position);
  return {spot, vertex: {round, created: timestamp, ...vertex, epoch}};
}

/* ---- its steps ------------------------------------------------------------------------------- */

/* [name, when, in a word]. The rollup's steps come with the pre-block while that is remembered. No word here may read as the
 * transaction's success. */
export function stepsOf({vertex, spot}) {
  const block = blocks.find(({index}) => index === spot.preblock);
  const [posted, applied, finalized] = ['posted', 'applied', 'finalized'].map(name =>
    [spot[name], block?.[name]].find(step => step?.level));
  const level = step => step ? ` at level ${whole(step.level)}` : '';
  const proposer = isPresent(vertex) ? `${nameOf(vertex.author)}, round ${whole(vertex.round)}` : `a member of epoch ${vertex.epoch}`;
  const steps = [
    [vertex.author === undefined ? `Pre-block’s timestamp, round ${whole(vertex.round)}` : 'Proposed by ' + proposer, vertex.created, ''],
    [link('preblock/' + spot.preblock, `Ordered in pre-block ${whole(spot.preblock)}, position ${whole(spot.position)}`),
      spot.learnt, `in pre-block ${whole(spot.preblock)}`],
    ['Pre-block posted to L1' + level(posted), posted?.seen, 'on L1'],
    ['Pre-block executed' + level(applied), applied?.seen, ''],
    ['Pre-block finalized' + level(finalized), finalized?.seen, 'finalized'],
  ];
  return net.rollup ? steps : steps.slice(0, 2);
}
export function timeline(located) {
  const x = ms => clamp(20 * Math.log10(Math.max(1, ms)), 0, 100);           // 1 ms to 100 s
  const placed = (element, left, width) => {
    Object.assign(element.style, {left: left + '%'}, width === undefined ? {} : {width: width + '%'});
    return element;
  };
  const ticks = ['1 ms', '10 ms', '0.1 s', '1 s', '10 s'].map((textContent, i) => placed(make('span', {textContent}), 20 * i));
  let before = 0;
  const steps = stepsOf(located).map(([name, when]) => {
    if (when === undefined) return make('li', {className: 'yet'}, make('span', {}, name, ': not yet'), make('div'));
    const from = before, took = before = Math.max(before, when - located.vertex.created);
    return make('li', {}, make('span', {}, name), make('div', {}, placed(make('i'), x(from), x(took) - x(from)),
      placed(make('time', {textContent: wait(took)}), x(took))));
  });
  const start = located.vertex.author === undefined ? 'Since the pre-block’s timestamp' : 'Since it was proposed';
  return make('ol', {id: 'steps'},
    make('li', {}, make('span', {textContent: start}), make('div', {}, ...ticks)), ...steps);
}

/* ---- its proof ------------------------------------------------------------------------------- */

/* A proof convinces whoever has the committee's file: "dsn verify-proof" reads it. */
export async function copyProof(button, hash, preblock) {
  if (button.ariaBusy) return;
  const {textContent: name} = button;
  button.ariaBusy = 'true';
  try {
    await copy(JSON.stringify(await ask(`transactions/${hash}/proof?after=${preblock - 1}`)));
    button.textContent = 'Copied';
  } catch (error) {
    button.textContent = 'Not copied. ' + (error instanceof Problem ? error.message : '');
  }
  setTimeout(() => Object.assign(button, {textContent: name, ariaBusy: null}), 2500);
}
