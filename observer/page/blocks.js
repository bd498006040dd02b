/* Pre-blocks: a minute of them as strokes, a line for ten seconds, the newest on top. */

import {blocks, net, reached} from './facts.js';
import {fit, ink} from './ink.js';
import {preblockLink} from './links.js';
import {$, ceiling, clock, make, say, whole} from './text.js';
import {isHeld, lastAt, shown} from './time.js';

const LINES = 6, LINE_MS = 10000, HEIGHT = 28;

/* `onPick(block)`: one was pressed. */
export function openStrokes(onPick) {
  $('strokes').append(...Array.from({length: LINES}, () => {
    const canvas = make('canvas'), item = make('li', {}, make('span'), canvas, make('span'), make('span'), make('span'));
    canvas.onpointermove = ({offsetX}) => { item.at = offsetX; drawStrokes(); };
    canvas.onpointerleave = () => { item.at = undefined; drawStrokes(); };
    canvas.onclick = () => item.block && onPick(item.block);
    return item;
  }));
}
const strokeLines = () => [...$('strokes').children].slice(1);
export function layoutStrokes() {
  for (const item of strokeLines()) Object.assign(item, {width: fit(item.children[1]).width, drawn: ''});
}

export function drawStrokes() {
  const t = shown(), current = Math.floor(t / LINE_MS);
  const sums = blocks.slice(-2000).map(({transactions}) => transactions).sort((a, b) => a - b);
  const most = ceiling(Math.max(1, sums[Math.floor(sums.length * .97)] ?? 1));       // a few may be cut off at the top
  strokeLines().forEach((item, i) => {
    const from = (current - i) * LINE_MS;
    const mine = blocks.slice(lastAt(blocks, from - .5) + 1, lastAt(blocks, Math.min(t, from + LINE_MS - .5)) + 1);
    const {accepted, applied, finalized} = net.rollup ?? {}, moment = isHeld() || t - from < LINE_MS ? t : 0;
    const state = [from, mine.length, most, item.at, accepted, applied, finalized, moment].join();
    if (item.drawn !== state) drawLine(item, mine, from, t, most);
    item.drawn = state;
  });
}
function drawLine(item, mine, from, t, most) {
  const [begin, canvas, range, sum, fate] = item.children, g = canvas.getContext('2d'), {width} = item;
  const x = ({at}) => (at - from) / LINE_MS * width, distance = block => Math.abs(x(block) - item.at);
  const near = item.at === undefined ? undefined : mine.reduce((best, block) => distance(block) < distance(best) ? block : best, mine[0]);
  item.block = near;
  g.clearRect(0, 0, width, HEIGHT);
  for (const block of mine) {
    const height = block === near || block.handover ? HEIGHT : Math.min(HEIGHT, 2 + 24 * block.transactions / most);
    g.fillStyle = block === near ? ink.blue : block.handover ? ink.orange : colourOf(block, t);
    g.fillRect(x(block), HEIGHT - height, block === near ? 2 : 1.2, HEIGHT);
  }
  g.fillStyle = ink.blue;
  if (t - from < LINE_MS) g.fillRect((t - from) / LINE_MS * width, 0, 1.5, HEIGHT);
  const some = near ? [near] : mine, ends = some.length > 1 ? [some[0], some.at(-1)] : some;
  say(begin, clock(from));
  if (range.textContent !== ends.map(({index}) => whole(index)).join(' – ')) {
    range.replaceChildren(...ends.flatMap(({index}, i) => [i ? ' – ' : '', preblockLink(index)]));
  }
  say(sum, some.length ? whole(some.reduce((n, {transactions}) => n + transactions, 0)) : '');
  say(fate, net.rollup && some.length ? fateOf(some.at(-1), t) : '');
}
const colourOf = (block, t) => !net.rollup || reached(block.applied, t) ? ink.ink :
  reached(block.posted, t) ? ink.blue : ink.grey;
const fateOf = (block, t) => reached(block.finalized, t) ? 'finalized' : reached(block.applied, t) ? 'executed' :
  reached(block.posted, t) ? 'posted' : 'waiting';
