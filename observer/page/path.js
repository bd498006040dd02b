/* The way of one transaction from its client to the rollup, on a logarithmic axis; sending one; its proof. */

import {copy} from './copy.js';
import {blocks, isPresent, nameOf, net} from './facts.js';
import {link, withQuery} from './links.js';
import {ask} from './observer.js';
import {reasonOf, result} from './outcomes.js';
import {$, brief, clamp, make, say, wait, whole} from './text.js';
import {now, shown} from './time.js';

const DROPPED = 'The kernel’s wrapper dropped it, so it had no effect.';

export let own = null;             // the last one that was sent from here: {text, sent, spot: its place, vertex: that names it}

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
function stepsOf({vertex, spot}) {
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

/* ---- one's own ------------------------------------------------------------------------------- */

export function writeOwn() {
  if (!own?.spot) return;
  const steps = stepsOf(own).filter(([, when, word]) => word && when <= shown());
  const words = steps.map(([, when, word]) => `${word} after ${wait(when - own.sent)}`).join(', ');
  say('own', `“${brief(own.text)}” is ${words || 'on its way'}.`);
}

export async function send(text) {
  const item = own = {text, sent: now()}, quoted = `“${brief(text)}”`;
  $('own-links').hidden = true;
  $('own-outcome').replaceChildren();
  say('own', quoted + ' is on its way.');
  try {
    const {hash, preblock, outcome, dropped} = await ask('transactions', {method: 'POST', body: text});
    while (!(blocks.at(-1)?.index >= preblock)) await new Promise(done => setTimeout(done, 50));   // members know it first
    const {places: [spot]} = await ask(`transactions/${hash}?after=${preblock - 1}`);
    Object.assign(item, await locate(spot));
    if (item !== own) return;
    $('own-outcome').replaceChildren(...outcome ? result(outcome) : dropped ? [DROPPED] : []);
    $('own-link').href = '#/' + withQuery('tx/' + hash, {preblock, position: outcome?.position ?? spot.position});
    $('proof').onclick = () => copyProof($('proof'), hash, preblock);
    $('own-links').hidden = false;
  } catch (error) {
    if (item !== own) return;
    say('own', error.outcome ? `${quoted} was refused, and not ordered: ${reasonOf(error.outcome)}.` :
      `${quoted} has no receipt: ${error.message}`);
  }
}

/* A proof convinces whoever has the committee's file: "dsn verify-proof" reads it. */
export async function copyProof(button, hash, preblock) {
  if (button.ariaBusy) return;
  const {textContent: name} = button;
  button.ariaBusy = 'true';
  try {
    await copy(JSON.stringify(await ask(`transactions/${hash}/proof?after=${preblock - 1}`)));
    button.textContent = 'Copied';
  } catch (error) {
    button.textContent = error.message;
  }
  setTimeout(() => Object.assign(button, {textContent: name, ariaBusy: null}), 2500);
}
