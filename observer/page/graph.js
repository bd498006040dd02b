/* The DAG, written like lines of text: a round keeps its place until the line is needed again. Nothing that has happened
 * moves, so it can be read and pointed at while the network runs.
 *
 *   line 1   121 122 123 124|. . .  51  52  53      a cursor goes ahead; what it comes to fades
 *   line 2    61  62  63  ...                  */

import {headAt, heads, net, orderAt, orders, roundOf, takeTouched} from './facts.js';
import {SMALL, WET, fit, ink, settled} from './ink.js';
import {lastAt} from './time.js';
import {$, clamp, whole} from './text.js';

const TOP = 26, LEFT = 16;         // above each line, left of all
const FADE = 9;                    // rounds that fade before they are written over
const graph = $('graph').getContext('2d');
let width = 0, height = 0, lines = 3, columns = 1, line = 0, step = 0, lane = 0, zoom = 1;
let drawn = -1;                    // head of the last picture; -1: draw all
let drawnAt = 0;                   // its moment
let lit = -1;                      // the member whose strand alone is shown

export const metrics = () => ({width, height, lines, line, step});

export function layout() {
  ({width, height} = fit($('graph')));
  const isNarrow = width < 600, many = net.members.length > 10;
  lines = Math.max(1, Math.round(((isNarrow ? 4 : 3) - many) / zoom));
  columns = Math.max(5, Math.floor((width - LEFT) / (isNarrow ? 13 : 18) / zoom / 5) * 5);
  line = height / lines;
  step = (width - LEFT) / columns;
  lane = (line - TOP - 12) / Math.max(1, net.members.length - 1);
  graph.clearRect(0, 0, width, height);
  graph.font = '9px Inter, system-ui, sans-serif';
  graph.fillStyle = ink.soft;
  for (let i = 0; i < lines && lane > 8; i++) {
    net.members.forEach((_, a) => graph.fillText(a + 1, 0, i * line + TOP + a * lane + 3));
  }
  drawn = -1;
}
export function enlarge(factor) {
  zoom = clamp(zoom * factor, .66, 3);
  layout();
}
export function light(a) {
  lit = a;
  drawn = -1;
}

/* ---- where a round is ------------------------------------------------------------------------ */

const cells = () => columns * lines;
export const oldestShown = t => headAt(t) - cells() + FADE + 1;
export const isShown = (r, t) => r >= Math.max(1, oldestShown(t)) && r <= headAt(t);
export const beginsLine = r => r % columns === 0;

export function place(r, a) {
  const cell = r % cells();
  return [LEFT + (cell % columns + .5) * step, Math.floor(cell / columns) * line + TOP + a * lane];
}

/* [round, member] at a point of the canvas. */
export function roundAt(x, y, t) {
  const head = headAt(t), all = cells(), row = clamp(Math.floor(y / line), 0, lines - 1);
  const column = clamp(Math.floor((x - LEFT) / step), 0, columns - 1);
  const back = ((head - row * columns - column) % all + all) % all;
  return [head - back, clamp(Math.round((y - row * line - TOP) / lane), 0, net.members.length - 1)];
}

/* ---- drawing --------------------------------------------------------------------------------- */

/* Only what may have changed since the last picture is drawn again. */
export function draw(t) {
  const head = headAt(t), isNext = drawn >= 0 && t >= drawnAt && t < drawnAt + WET, touched = takeTouched();
  if (!net.members.length || isNext && touched === Infinity && (t === drawnAt || drawnAt > net.changed + WET)) return;
  let from = oldestShown(t);
  if (isNext) {
    let i = lastAt(orders, t), low = Math.min(drawn, touched, orders[i]?.r ?? 0);
    for (; orders[i]?.at > drawnAt - WET - 100; i--) low = Math.min(low, orders[i].low);
    from = Math.max(from, low - 2);
  }
  if (from < 0) drawRounds(0, cells() - 1, head, t);
  else drawRounds(from, head + FADE + 2, head, t);
  if (!head && heads.length) drawNote('Before this page was opened' + (net.network.handover ? ', or this epoch began' : ''));
  drawn = head;
  drawnAt = t;
}
function drawNote(text) {
  graph.fillStyle = ink.soft;
  graph.font = SMALL;
  graph.fillText(text, LEFT + 8, TOP + 20);
}

/* Those after `head` have in their places what was written there before. */
function drawRounds(from, to, head, t) {
  for (let end; from <= to; from = end + 1) {
    end = Math.min(to, from - from % columns + columns - 1);
    const [x, y] = place(from, 0), left = x - step / 2;
    if (beginsLine(from)) drawNumber(from > head ? from - cells() : from, left, y);
    graph.save();
    graph.beginPath();
    graph.rect(left, y - 13, (end - from + 1) * step, line - TOP + 13);
    graph.clip();
    graph.clearRect(left, y - 13, (end - from + 1) * step, line - TOP + 13);
    for (const drawPart of [drawThreads, drawBeads]) {
      for (let cell = from - 1; cell <= end + 1; cell++) {
        const round = roundOf(cell > head ? cell - cells() : cell);
        graph.globalAlpha = cell > head ? clamp((cell - head - 2) / FADE, 0, 1) : 1;
        if (round && graph.globalAlpha > 0) drawPart(round, x + (cell - from) * step, y, t);
      }
    }
    graph.globalAlpha = 1;
    if (head >= from && head <= end) {
      graph.fillStyle = ink.blue;
      graph.fillRect(x + (head - from + .5) * step - 1.5, y - 8, 1.5, lane * (net.members.length - 1) + 16);
    }
    graph.restore();
  }
}
function drawNumber(r, x, y) {
  graph.clearRect(x, y - TOP, 90, 12);
  graph.fillStyle = ink.soft;
  graph.font = SMALL;
  if (r >= 0) graph.fillText(whole(r), x, y - 16);
}

/* From each header to its parents, in the colour of the first that was ordered. */
function drawThreads({vertices}, x, y, t) {
  let ordered = Infinity;
  graph.beginPath();
  for (const {a, at, parents, ordered: since} of vertices.filter(Boolean)) {
    if (at > t || lit >= 0 && a !== lit) continue;
    ordered = Math.min(ordered, since);
    for (const parent of parents) {
      graph.moveTo(x - step, y + parent * lane);
      graph.lineTo(x, y + a * lane);
    }
  }
  graph.lineWidth = .45;
  graph.strokeStyle = settled('thread', t - ordered);
  graph.stroke();
}
function drawBeads(round, x, y, t) {
  const {r, vertices} = round, size = clamp(lane / 13, .5, 1.7), opaque = graph.globalAlpha;
  const isDecided = vertices.length && r < (orderAt(t)?.r ?? 0) - 1;         // who is not there is missing
  net.members.forEach((_, a) => {
    const vertex = vertices[a], height = y + a * lane;
    graph.globalAlpha = lit < 0 || lit === a ? opaque : opaque * .2;
    if (round.skipped.includes(a) && round.skippedAt <= t) drawRing(x, height, 5.2 * size);
    if (vertex?.at <= t) {
      graph.beginPath();
      graph.arc(x, height, size * (vertex.batches ? 2.6 : 1.7), 0, 7);
      graph.fillStyle = settled('ink', t - vertex.ordered);
      graph.fill();
    } else if (isDecided) {
      graph.fillStyle = ink.orange;
      graph.fillRect(x - 3, height - .75, 6, 1.5);
    }
  });
}
function drawRing(x, y, radius) {
  graph.beginPath();
  graph.arc(x, y, radius, 0, 7);
  graph.fillStyle = ink.paper;
  graph.fill();
  graph.setLineDash([2, 2]);
  graph.strokeStyle = ink.orange;
  graph.lineWidth = 1.5;
  graph.stroke();
  graph.setLineDash([]);
}
