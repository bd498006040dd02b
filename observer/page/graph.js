/* The DAG, in lines of rounds with the newest line on top. The lines move down only when a new one begins, so the graph can be
 * read and pointed at while the network runs.
 *
 *   line 1   120 121 122 123|
 *   line 2    60  61  62  63  ...  119 */

import {headAt, heads, lanes, net, orderAt, orders, roundOf, takeTouched} from './facts.js';
import {SMALL, WET, fit, ink, settled} from './ink.js';
import {lastAt} from './time.js';
import {$, clamp, whole} from './text.js';

const TOP = 26, LEFT = 16;         // above each line, left of all
const graph = $('graph').getContext('2d');
let width = 0, height = 0, lines = 3, columns = 1, line = 0, step = 0, lane = 0, zoom = 1;
let drawn = -1;                    // head of the last picture; -1: draw all
let newest = 0;                    // number of the top line, counted from round 0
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
  drawn = -1;
}
function clear() {
  const every = Math.ceil(9 / lane);
  graph.clearRect(0, 0, width, height);
  graph.font = '9px Inter, system-ui, sans-serif';
  graph.fillStyle = ink.soft;
  for (let i = 0; i < Math.min(lines, newest + 1); i++) {
    net.members.forEach((_, a) => a % every || graph.fillText(a + 1, 0, i * line + TOP + a * lane + 3));
  }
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

export const lineOf = r => Math.floor(r / columns);
export const oldestShown = t => (lineOf(headAt(t)) - lines + 1) * columns;
export const isShown = (r, t) => r >= Math.max(1, oldestShown(t)) && r <= headAt(t);
const beginsLine = r => r % columns === 0;

export function place(r, a) {
  return [LEFT + (r % columns + .5) * step, (newest - lineOf(r)) * line + TOP + a * lane];
}

/* [round, member] at a point of the canvas. */
export function roundAt(x, y, t) {
  const row = clamp(Math.floor(y / line), 0, lines - 1);
  const column = clamp(Math.floor((x - LEFT) / step), 0, columns - 1);
  return [(lineOf(headAt(t)) - row) * columns + column, clamp(Math.round((y - row * line - TOP) / lane), 0, net.members.length - 1)];
}

/* ---- drawing --------------------------------------------------------------------------------- */

/* Only what may have changed since the last picture is drawn again. */
export function draw(t) {
  const head = headAt(t), touched = takeTouched();
  const isNext = drawn > 0 && t >= drawnAt && lineOf(head) === newest;
  if (!net.members.length || isNext && touched === Infinity && (t === drawnAt || drawnAt > net.changed + WET)) return;
  let from = oldestShown(t);
  if (isNext) {
    let i = lastAt(orders, t), low = Math.min(drawn, touched, orders[i]?.r ?? 0);
    for (; orders[i]?.at > drawnAt - WET - 100; i--) low = Math.min(low, orders[i].low);
    from = Math.max(from, low - 1 - lanes());
  }
  newest = lineOf(head);
  if (!isNext) clear();
  drawRounds(Math.max(0, from), head, t);
  if (!head && heads.length) drawNote('Before this page was opened' + (net.network.handover ? ', or this epoch began' : ''));
  drawn = head;
  drawnAt = t;
}
function drawNote(text) {
  graph.fillStyle = ink.soft;
  graph.font = SMALL;
  graph.fillText(text, LEFT + 8, TOP + 20);
}

function drawRounds(from, head, t) {
  for (let end; from <= head; from = end + 1) {
    end = Math.min(head, from - from % columns + columns - 1);
    const [x, y] = place(from, 0), left = x - step / 2;
    if (beginsLine(from)) drawNumber(from, left, y);
    graph.save();
    graph.beginPath();
    graph.rect(left, y - 13, (end - from + 1) * step, line - TOP + 13);
    graph.clip();
    graph.clearRect(left, y - 13, (end - from + 1) * step, line - TOP + 13);
    for (const drawPart of [drawThreads, drawBeads]) {
      for (let r = from - 1; r <= Math.min(head, end + lanes()); r++) {
        graph.globalAlpha = 1;
        if (roundOf(r)) drawPart(roundOf(r), x + (r - from) * step, y, t);
      }
    }
    graph.globalAlpha = 1;
    if (head === end) {
      graph.fillStyle = ink.blue;
      graph.fillRect(x + (head - from + .5) * step - 1.5, y - 8, 1.5, lane * (net.members.length - 1) + 16);
    }
    graph.restore();
  }
}
function drawNumber(r, x, y) {
  graph.clearRect(x, y - TOP, 110, 12);
  graph.fillStyle = ink.soft;
  graph.font = SMALL;
  graph.fillText('Round ' + whole(r), x, y - 16);
}

/* From each header to its parents, in the colour of the first that was ordered. The lines of several lanes would cover each other, so
 * only one lane has them. */
function drawThreads({r, vertices}, x, y, t) {
  if (r % lanes()) return;
  let ordered = Infinity;
  graph.beginPath();
  for (const {a, at, parents, ordered: since} of vertices.filter(Boolean)) {
    if (at > t || lit >= 0 && a !== lit) continue;
    ordered = Math.min(ordered, since);
    for (const parent of parents) {
      graph.moveTo(x - lanes() * step, y + parent * lane);
      graph.lineTo(x, y + a * lane);
    }
  }
  graph.lineWidth = .45;
  graph.strokeStyle = settled('thread', t - ordered);
  graph.stroke();
}
function drawBeads(round, x, y, t) {
  const {r, vertices} = round, size = clamp(lane / 13, .5, 1.7), opaque = graph.globalAlpha;
  const isDecided = vertices.length && r < (orderAt(t)?.r ?? 0) - lanes();   // who is not there is missing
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
