/* The page: what hands do, and a frame after the other. */

import {drawStrokes, isOpen, layoutStrokes, markRow, openBeside, openBlock, openContents, openNext, openStrokes}
  from './blocks.js';
import {blocks, headAt, isPresent, net, orderAt, orders, vertexOf} from './facts.js';
import {draw, enlarge, layout} from './graph.js';
import {WET, readColours} from './ink.js';
import {ask, connect} from './observer.js';
import {drawPath, follow, followedHash, isFollowing, openPath, own, send} from './path.js';
import {drawPlot, layoutPlot, momentAt} from './plot.js';
import {choose, chosenVertex, drawMarks, layoutMarks, pointedAt} from './pointer.js';
import {$, clamp, say} from './text.js';
import {SPAN, calm, hold, isHeld, lastAt, live, now, ours, shown} from './time.js';
import {writeWords} from './words.js';

/* ---- time ------------------------------------------------------------------------------------ */

/* Null: goes on. */
function travel(t) {
  hold(t);
  choose(0, 0);
  say('pause', isHeld() ? 'Live' : 'Pause');
  $('plot').setAttribute('aria-valuenow', Math.round((shown() - live()) / 1000));
  written = 0;
}
const toggle = () => travel(isHeld() ? null : live());
function stepBy(count) {
  const next = orders[lastAt(orders, shown()) + count];
  if (next) travel(next.at + .5);
}
const show = id => $(id).scrollIntoView({block: 'nearest', behavior: calm.matches ? 'auto' : 'smooth'});

/* A header with the moment at which it was ordered. */
function visitVertex(vertex) {
  travel(Math.min(Math.max(vertex.at, vertex.ordered), live()) + WET);
  choose(vertex.r, vertex.a);
  show('cloth');
}
/* A pre-block, and its moment if that is not long ago. */
function visitBlock({index, epoch, round, at}) {
  openBlock(index);
  const order = isPresent({epoch}) && orders.find(({r}) => r === round);
  if (order) visitVertex(vertexOf(order.r, order.a));
  else if (at > now() - SPAN) travel(at + WET);
}

/* ---- finding --------------------------------------------------------------------------------- */

/* A number is a pre-block; a round has its name before it, or is higher than any pre-block. */
async function find(text) {
  const [, round] = text.match(/^r(?:ound)?(\d+)$/) ?? [], isHash = /^[0-9a-f]{64}$/.test(text);
  if (round || Number(text) > (blocks.at(-1)?.index ?? 0)) {
    const order = orders.find(({r}) => r >= Number(round ?? text));
    if (!order) throw new Error('That is not remembered here');
    return visitVertex(vertexOf(order.r, order.a));
  }
  if (!isHash && !/^\d+$/.test(text)) throw new Error('Expected a number, or 64 hex digits');
  if (isHash && await ask('transactions/' + text).catch(() => null)) {
    follow({hash: text});
    return show('steps');
  }
  const {index, epoch, round: r, learnt} = await ask('preblocks/' + text);
  visitBlock({index, epoch, round: r, at: learnt});
}
$('find').onsubmit = event => {
  event.preventDefault();
  say('found', '');
  find($('query').value.toLowerCase().replace(/[,#\s]/g, '')).catch(error => say('found', error.message));
};
$('send').onsubmit = event => {
  event.preventDefault();
  travel(null);
  send($('text').value || 'hello');
  $('text').value = '';
};

/* ---- buttons, pointer, keys ------------------------------------------------------------------ */

openStrokes(visitBlock);
openContents(hash => follow({hash}));
openPath({
  visit: ({round, author}) => visitVertex(vertexOf(round, author)),
  open: ({preblock, position}) => openBlock(preblock, position),
  onOrdered: ({preblock, position}) => {
    $('proof').hidden = false;
    openBlock(preblock, position);
  },
});
const CLICKS = {
  before: () => openBeside(-1), after: () => openBeside(1), more: openNext, pause: toggle, back: () => stepBy(-1),
  next: () => stepBy(1), smaller: () => enlarge(1 / 1.5), larger: () => enlarge(1.5),
};
for (const [id, click] of Object.entries(CLICKS)) $(id).onclick = click;

$('graph').onpointerdown = $('graph').onpointermove = event => choose(...pointedAt(event));
$('graph').onpointerleave = event => event.pointerType === 'mouse' && choose(0, 0);
$('graph').onclick = () => {
  const {order} = chosenVertex() ?? {}, block = order && blocks.filter(isPresent).find(({round}) => round === order.r);
  if (block) openBlock(block.index);
};
$('plot').onpointerdown = $('plot').onpointermove = event => {
  if (!event.buttons) return;
  $('plot').setPointerCapture(event.pointerId);
  travel(momentAt(event.offsetX));
};

function walk(across, down) {
  const {r, a} = chosenVertex() ?? {r: orderAt(shown())?.r ?? headAt(shown()), a: 0};
  if (!isHeld()) toggle();
  choose(r + across, clamp(a + down, 0, net.members.length - 1));
}
const ARROWS = {ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1]};
addEventListener('keydown', event => {
  const {key, target} = event, [across, down] = ARROWS[key] ?? [0, 0];
  if (target.matches('input')) return key === 'Escape' && target.blur();
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if ((across || down) && target === $('graph')) walk(across, down);
  else if (across && target === $('plot')) travel(shown() + 1000 * across);
  else if (across) stepBy(across * (event.shiftKey ? 20 : 1));
  else if (key === ' ' && !target.matches('button')) toggle();
  else if (key === '+' || key === '=') enlarge(1.5);
  else if (key === '-') enlarge(1 / 1.5);
  else if (key === '/') $('query').focus();
  else return;
  event.preventDefault();
});

/* ---- frames ---------------------------------------------------------------------------------- */

let written = 0;                   // when words and plot were
let moved = 0;                     // when strokes and path were
let laidOut;                       // the epoch whose members the graph has room for

function frame() {
  const t = shown(), time = ours();
  if (laidOut !== net.network.epoch) layoutAll();
  draw(t);
  drawMarks(t, own);
  if (time - moved > 200) {
    moved = time;
    drawStrokes();
    drawPath();
    markRow(followedHash());
  }
  if (time - written > 1000) {
    written = time;
    writeWords();
    drawPlot();
    if (!isOpen()) openFirst();
  }
  requestAnimationFrame(frame);
}
/* Something to look at for who has just come. */
async function openFirst() {
  const block = blocks.findLast(({transactions}) => transactions), hash = block && await openBlock(block.index);
  if (hash && !isFollowing()) follow({hash});
}
function layoutAll() {
  laidOut = net.network.epoch;
  readColours();
  layout();
  layoutMarks();
  layoutPlot();
  layoutStrokes();
  written = moved = 0;
}
matchMedia('(prefers-color-scheme: dark)').onchange = layoutAll;
new ResizeObserver(layoutAll).observe($('cloth'));
layoutAll();
connect();
requestAnimationFrame(frame);
