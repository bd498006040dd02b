/* The page: what hands do, and a frame after the other. */

import {drawStrokes, layoutStrokes, openStrokes} from './blocks.js';
import {openExplorer, pathFor, showsNetwork} from './explorer.js';
import {blocks, headAt, isPresent, net, orderAt, orders, vertexOf} from './facts.js';
import {draw, enlarge, layout} from './graph.js';
import {WET, readColours} from './ink.js';
import {currentRoute} from './links.js';
import {connect} from './observer.js';
import {own, send, writeOwn} from './own.js';
import {drawPlot, layoutPlot, momentAt} from './plot.js';
import {choose, chosenVertex, drawMarks, layoutMarks, pointedAt} from './pointer.js';
import {Problem, messageOf} from './problems.js';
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
const go = path => { location.hash = '#/' + path; };

/* The round that the URL names, or that of its pre-block, if the page remembers it. */
function visitRoute() {
  const {view, query} = currentRoute();
  say('found', '');
  layoutAll();
  if (view || !query.size) return;
  const block = blocks.filter(isPresent).find(({index}) => index === Number(query.get('preblock')));
  const round = block?.round ?? Number(query.get('round') ?? NaN), order = orders.find(({r}) => r >= round);
  if (order && round >= orders[0].r && order.at > now() - SPAN) visitVertex(vertexOf(order.r, order.a));
  else say('found', 'The graph no longer has that round');
}
addEventListener('hashchange', () => setTimeout(visitRoute));

/* ---- finding --------------------------------------------------------------------------------- */

/* A number is a pre-block; a round has its name before it. */
async function find(text) {
  const [, round] = text.match(/^r(?:ound)?(\d+)$/i) ?? [], path = round ? '?round=' + round : await pathFor(text);
  if (!path) throw new Problem('Expected a hash, an address, a number or an id');
  $('query').value = '';
  $('query').blur();
  go(path);
}
$('find').onsubmit = event => {
  event.preventDefault();
  say('found', '');
  find($('query').value.replace(/[,#\s]/g, '')).catch(error => say('found', messageOf(error)));
};
$('send').querySelector('button').onclick = ({detail: clicks}) => clicks < 2;      // a double click sends once
$('send').onsubmit = event => {
  event.preventDefault();
  travel(null);
  send($('text').value || 'hello');
  $('text').value = '';
};

/* ---- buttons, pointer, keys ------------------------------------------------------------------ */

openStrokes(({index}) => go('preblock/' + index));
const CLICKS = {
  pause: toggle, back: () => stepBy(-1), next: () => stepBy(1), smaller: () => enlarge(1 / 1.5), larger: () => enlarge(1.5),
};
for (const [id, click] of Object.entries(CLICKS)) $(id).onclick = click;

$('graph').onpointerdown = $('graph').onpointermove = event => choose(...pointedAt(event));
$('graph').onpointerleave = event => event.pointerType === 'mouse' && choose(0, 0);
$('graph').onclick = ({pointerType}) => {
  const {order} = chosenVertex() ?? {}, block = order && blocks.filter(isPresent).find(({round}) => round === order.r);
  if (block && pointerType !== 'touch') go('preblock/' + block.index);      // a tap only shows the tip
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
  if (event.ctrlKey || event.metaKey || event.altKey || !showsNetwork() && key !== '/') return;
  if ((across || down) && target === $('graph')) walk(across, down);
  else if (across && target === $('plot')) travel(shown() + 1000 * across);
  else if (across) stepBy(across * (event.shiftKey ? 20 : 1));
  else if (key === ' ' && !target.matches('button, a')) toggle();
  else if (key === '+' || key === '=') enlarge(1.5);
  else if (key === '-') enlarge(1 / 1.5);
  else if (key === '/') $('query').focus();
  else return;
  event.preventDefault();
});

/* ---- frames ---------------------------------------------------------------------------------- */

let written = 0;                   // when words and plot were
let moved = 0;                     // when the strokes were
let laidOut;                       // the epoch whose members the graph has room for

const sizeOf = ({offsetWidth, offsetHeight}) => [offsetWidth, offsetHeight].join();

function frame() {
  const t = shown(), time = ours();
  if (time - written > 1000) {
    written = time;
    writeWords();
    if (showsNetwork()) drawPlot();
  }
  requestAnimationFrame(frame);
  if (!showsNetwork()) return;
  if (laidOut !== net.network.epoch) layoutAll();
  draw(t);
  drawMarks(t, own);
  if (time - moved > 200) {
    moved = time;
    drawStrokes();
    writeOwn();
  }
}
let size = '';                     // of the graph, when it was laid out
function layoutAll() {
  if (!showsNetwork()) return;
  size = sizeOf($('cloth'));
  laidOut = net.network.epoch;
  readColours();
  layout();
  layoutMarks();
  layoutPlot();
  layoutStrokes();
  written = moved = 0;
}
matchMedia('(prefers-color-scheme: dark)').onchange = layoutAll;
new ResizeObserver(() => size === sizeOf($('cloth')) || layoutAll()).observe($('cloth'));
openExplorer();
layoutAll();
connect();
requestAnimationFrame(frame);
