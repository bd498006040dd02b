/* What is pointed at in the graph: a header, what was ordered with it, and words about it. One's own transaction, too. */

import {isPresent, lanes, nameOf, orderAt, roundOf, vertexOf} from './facts.js';
import {isShown, lineOf, metrics, place, roundAt} from './graph.js';
import {fit, ink} from './ink.js';
import {$, clamp, make, plural, volume, wait, whole} from './text.js';
import {shown} from './time.js';

const marks = $('marks').getContext('2d');
const TIP = 280;                   // pixels that it takes
const LATE_ROUNDS = 8;             // after which nobody names a header as a parent any more
let chosen = null;                 // a vertex

export const chosenVertex = () => chosen;

/* Nothing, when nothing is known there at the moment shown. */
export function choose(r, a) {
  const vertex = vertexOf(r, a);
  chosen = vertex?.at <= shown() ? vertex : null;
  if (chosen) describe(chosen);
}
export const pointedAt = ({clientX, clientY}) => {
  const {left, top} = $('graph').getBoundingClientRect();
  return roundAt(clientX - left, clientY - top, shown());
};

export function layoutMarks() {
  fit($('marks'));
  chosen = null;
}

/* `own`: {text, vertex} that was sent from here, or null. */
export function drawMarks(t, own) {
  const {width, height} = metrics();
  marks.clearRect(0, 0, width, height);
  if (own?.vertex?.author !== undefined && isPresent(own.vertex) && isShown(own.vertex.round, t)) drawFlag(own);
  const isVisible = chosen?.at <= t && isShown(chosen.r, t);
  $('tip').hidden = !isVisible;
  if (!isVisible) return;
  const {order, ordered} = chosen, anchor = order?.vertices.at(-1);
  marks.strokeStyle = marks.fillStyle = ink.blue;
  if (ordered <= t && order) {
    drawParents(order.vertices.filter(({r}) => isShown(r, t)), .8);
    drawDisc(anchor, 8);
    marks.lineWidth = 2;
    marks.stroke();
  }
  drawParents([chosen], 1.6);
  drawDisc(chosen, 5);
  marks.fill();
}
function drawParents(vertices, thickness) {
  marks.beginPath();
  for (const {r, a, parents} of vertices) {
    for (const parent of lineOf(r - lanes()) === lineOf(r) ? parents : []) {
      marks.moveTo(...place(r, a));
      marks.lineTo(...place(r - lanes(), parent));
    }
  }
  marks.lineWidth = thickness;
  marks.stroke();
}
function drawDisc({r, a}, radius) {
  marks.beginPath();
  marks.arc(...place(r, a), radius, 0, 7);
}

function drawFlag({text, vertex: {round, author}}) {
  const [x, y] = place(round, author), top = place(round, 0)[1] - 22, isRight = x > metrics().width - 130;
  marks.fillStyle = ink.blue;
  marks.fillRect(x - .75, top, 1.5, y - top);
  drawDisc({r: round, a: author}, 4.5);
  marks.fill();
  marks.font = '600 12px Inter, system-ui, sans-serif';
  marks.textAlign = isRight ? 'right' : 'left';
  marks.fillText(text.slice(0, 24), x + (isRight ? -6 : 6), top + 8);
}

/* ---- words ----------------------------------------------------------------------------------- */

function contentOf({r, a, batches}) {
  const content = roundOf(r).contents[a];
  if (!content?.count) return batches ? 'Has transactions' : 'No transactions';
  return `${plural(content.count, 'transaction')} in ${content.batches > 1 ? content.batches + ' batches' : 'a batch'} of ${
    volume(content.bytes)}`;
}
function fateOf(vertex) {
  const {ordered, order, made} = vertex;
  if (ordered > shown()) {
    return [orderAt(shown())?.r > vertex.r + LATE_ROUNDS * lanes() ? 'Came too late: nobody built on it' : 'Certified, not ordered yet'];
  }
  if (!order) return ['Ordered'];
  const {r, a, vertices} = order, block = roundOf(r)?.contents[a]?.block;
  return [
    vertices.at(-1) === vertex ? 'Ordered for itself' : `Ordered with ${nameOf(a)}’s of round ${whole(r)}`,
    block?.round === r ? `Pre-block ${whole(block.index)}, after ${wait(Math.max(0, block.at - made))}` : 'Nothing new: no pre-block',
  ];
}
function describe(vertex) {
  const {r, a, parents} = vertex, {width, height, lines, line} = metrics(), [x, y] = place(r, a);
  const words = [`${contentOf(vertex)}, ${plural(parents.length, 'parent')}`, ...fateOf(vertex)];
  $('tip').replaceChildren(make('b', {textContent: `${nameOf(a)}, round ${whole(r)}`}),
    ...words.flatMap(text => [make('br'), text]));
  const row = Math.floor(y / line), isTall = lines === 1;
  const top = isTall ? Math.min(y, height - 130) : row < lines - 1 ? (row + 1) * line + 4 : row * line - 126;
  const left = isTall ? x + (x > width - TIP - 20 ? -TIP - 30 : 6) : x - 40;
  Object.assign($('tip').style, {top: top + 'px', left: clamp(left, 0, width - TIP) + 'px'});
}
