/* The way of one transaction from its client to the rollup, on a logarithmic axis; sending one; its proof. */

import {blocks, isPresent, nameOf, net, vertexOf} from './facts.js';
import {WET} from './ink.js';
import {ask} from './observer.js';
import {$, brief, clamp, make, plural, readable, say, wait, whole} from './text.js';
import {now, shown} from './time.js';

let followed = null;               // {hash, sent, spot: its place, vertex: that names it}, and its text if it is one's own
export let own = null;             // the last one that was sent from here
let onOwnOrdered;

/* `visit(vertex)`, `open(spot)`: its header or its pre-block was pressed; `onOrdered(spot)`: one's own is in a pre-block. */
export function openPath({visit, open, onOrdered}) {
  const step = () => make('li', {}, make('button', {disabled: true}), make('div', {}, make('i'), make('time')));
  const ticks = ['1 ms', '10 ms', '0.1 s', '1 s', '10 s'].map((textContent, i) => {
    const tick = make('span', {textContent});
    tick.style.left = 20 * i + '%';
    return tick;
  });
  $('steps').append(make('li', {}, make('span', {textContent: 'Since it was sent'}), make('div', {}, ...ticks)),
    ...Array.from({length: 5}, step));
  const [named, ordered] = [...$('steps').querySelectorAll('button')];
  named.onclick = () => visit(followed.vertex);
  ordered.onclick = () => open(followed.spot);
  onOwnOrdered = onOrdered;
  for (const button of document.querySelectorAll('.proof')) button.onclick = copyProof;
}

export const isFollowing = () => followed !== null;
export const followedHash = () => followed?.hash;

export function follow(item) {
  followed = item;
  say('hash', item.hash?.slice(0, 20) ?? 'On its way');
  say('content', item.text ? `“${brief(item.text)}”` : '');
  if (item.hash) learn(item).catch(error => say('content', error.message));
}
async function learn(item) {
  const {places, data, size} = await ask(`transactions/${item.hash}?after=${(item.preblock ?? 1) - 1}`);
  const [spot] = places;
  const {epoch, vertices} = await ask('preblocks/' + spot.preblock);
  let before = 0;
  const vertex = vertices.find(({transactions}) => (before += transactions) > spot.position);
  Object.assign(item, {spot, vertex: {...vertex, epoch}, sent: item.sent ?? vertex.created});
  if (item === own) onOwnOrdered(spot);
  if (item === followed && !item.text) say('content', readable(data) ?? plural(size, 'byte'));
}

/* ---- its steps ------------------------------------------------------------------------------- */

/* [name, when, in a word]. The rollup's steps come with the pre-block while that is remembered. */
function stepsOf({vertex, spot}) {
  const block = blocks.find(({index}) => index === spot?.preblock);
  const [posted, applied, finalized] = ['posted', 'applied', 'finalized'].map(name =>
    [block?.[name], spot?.[name]].find(step => step?.level));
  const namer = !vertex ? 'a member' : isPresent(vertex) ? `${nameOf(vertex.author)}, round ${whole(vertex.round)}` :
    `a member of epoch ${vertex.epoch}`;
  const steps = [
    ['Named by ' + namer, vertex?.created, ''],
    [spot ? `Ordered: pre-block ${whole(spot.preblock)}, place ${whole(spot.position + 1)}` : 'Ordered', spot?.learnt,
      spot && `in pre-block ${whole(spot.preblock)}`],
    [posted ? `Posted at level ${whole(posted.level)}` : 'Posted to the rollup', posted?.seen, 'posted'],
    [applied ? `Applied at level ${whole(applied.level)}` : 'Applied', applied?.seen, 'applied'],
    [finalized ? `Final at level ${whole(finalized.level)}` : 'Final', finalized?.seen, 'final'],
  ];
  return net.rollup ? steps : steps.slice(0, 2);
}
export function drawPath() {
  const t = shown(), steps = followed ? stepsOf(followed) : [];
  const x = ms => clamp(20 * Math.log10(Math.max(1, ms)), 0, 100);           // 1 ms to 100 s
  let before = 0;
  [...$('steps').children].slice(1).forEach((item, i) => {
    const [name, when] = steps[i] ?? ['', undefined], [bar, time] = item.lastChild.children;
    const took = Math.max(before, when - followed?.sent || 0), isDone = when <= t;
    item.className = !isDone ? 'yet' : t - when < WET ? 'new' : '';
    item.hidden = Boolean(followed) && !steps[i];
    say(item.firstChild, name);
    item.firstChild.disabled = !isDone || i > 1 ||
      !i && !(isPresent(followed.vertex) && vertexOf(followed.vertex.round, followed.vertex.author));
    bar.style.left = x(before) + '%';
    bar.style.width = x(took) - x(before) + '%';
    time.style.left = x(took) + '%';
    say(time, isDone ? wait(took) : '');
    if (isDone) before = took;
  });
  $('its-proof').disabled = !followed?.spot;
  if (own && !own.trouble) say('own', `“${brief(own.text)}” is ` + (stepsOf(own).filter(([, when, word]) => word && when <= t)
    .map(([, when, word]) => `${word} after ${wait(when - own.sent)}`).join(', ') || 'on its way') + '.');
}

/* ---- one's own ------------------------------------------------------------------------------- */

export async function send(text) {
  const item = own = {text, sent: now()};
  $('proof').hidden = true;
  follow(item);
  try {
    const {hash, preblock} = await ask('transactions', {method: 'POST', body: text});
    while (!(blocks.at(-1)?.index >= preblock)) await new Promise(done => setTimeout(done, 50));   // members know it first
    Object.assign(item, {hash, preblock});
    if (item === followed) follow(item); else await learn(item);
  } catch (error) {
    item.trouble = true;
    if (item === own) say('own', `“${brief(text)}” has no receipt: ${error.message}`);
  }
}

/* A proof convinces whoever has the committee's file: "dsn verify-proof" reads it. */
async function copyProof({target}) {
  const {hash, spot} = target === $('proof') ? own : followed, {textContent: name} = target;
  try {
    await copy(JSON.stringify(await ask(`transactions/${hash}/proof?after=${spot.preblock - 1}`)));
    target.textContent = 'Copied';
  } catch (error) {
    target.textContent = error.message;
  }
  setTimeout(() => { target.textContent = name; }, 2500);
}
/* Browsers give the clipboard to pages from this machine or over TLS; the others may copy what is selected. */
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  const area = document.body.appendChild(make('textarea', {value: text}));
  area.select();
  document.execCommand('copy');
  area.remove();
}
