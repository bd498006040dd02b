/* Two minutes of throughput and time to order, and who was away; and the moment shown in them. */

import {absences, headAt, heads, nameOf, seconds} from './facts.js';
import {oldestShown} from './graph.js';
import {SMALL, fit, ink} from './ink.js';
import {$, ceiling, clamp, whole} from './text.js';
import {SPAN, live, shown} from './time.js';

const plot = $('plot').getContext('2d');
const THROUGHPUT = {base: 62, value: second => second.transactions, unit: ' a second'};
const DELAY = {base: 118, value: second => second.transactions ? second.p99_ms : null, unit: ' ms'};
const HEIGHT = 40, BOTTOM = 119;   // of a band, and of both
let width = 0;

export const layoutPlot = () => { ({width} = fit($('plot'))); };

const x = at => width * (1 - (live() - at) / SPAN);
export const momentAt = offset => live() - SPAN * (1 - offset / width);

export function drawPlot() {
  const end = live(), list = seconds.filter(({at}) => at > end - SPAN - 2000 && at <= end + 1000);
  plot.clearRect(0, 0, width, 138);
  drawShade();
  plot.font = SMALL;
  for (const band of [THROUGHPUT, DELAY]) {
    const peak = list.reduce((most, second) => band.value(second) > band.value(most) ? second : most, list[0]);
    const scale = peak ? HEIGHT / ceiling(band.value(peak) || 1) : 0;
    plot.fillStyle = ink.rule;
    plot.fillRect(0, band.base, width, 1);
    if (!peak || !band.value(peak)) continue;
    drawLine(list, band.value, band.base, scale, band === DELAY ? ink.grey : ink.ink);
    if (band === DELAY) drawLine(list, second => second.transactions ? second.p50_ms : null, band.base, scale, ink.ink);
    plot.fillStyle = ink.soft;
    plot.textAlign = 'center';
    plot.fillText(whole(band.value(peak)) + band.unit, clamp(x(peak.at), 40, width - 40),
      band.base - band.value(peak) * scale - 6);
  }
  drawAbsences(end);
  drawTimes(end);
}

/* The time that the graph shows. */
function drawShade() {
  const t = shown(), first = heads.find(({r}) => r >= oldestShown(t));
  if (!first || !headAt(t)) return;
  const left = Math.max(0, x(first.at));
  plot.fillStyle = ink.shade;
  plot.fillRect(left, 0, Math.max(0, x(t) - left), BOTTOM);
}

/* Open where there is no value. */
function drawLine(list, value, base, scale, colour) {
  let isOpen = true;
  plot.beginPath();
  for (const second of list) {
    const height = value(second);
    if (height === null) isOpen = true;
    else if (isOpen) plot.moveTo(x(second.at) - 1, base - height * scale);
    if (height === null) continue;
    plot.lineTo(x(second.at), base - height * scale);
    isOpen = false;
  }
  plot.lineWidth = 1.5;
  plot.lineJoin = 'round';
  plot.strokeStyle = colour;
  plot.stroke();
}
function drawAbsences(end) {
  plot.fillStyle = ink.orange;
  for (const {a, from, to} of absences) {
    if (to < end - SPAN || from > end) continue;
    const left = Math.max(0, x(from)), right = Math.min(width, x(to)), hasRoom = right + 110 < width;
    plot.fillRect(left, 4, Math.max(2, right - left), 2);
    plot.textAlign = hasRoom ? 'left' : 'right';
    plot.fillText(nameOf(a) + ' offline', hasRoom ? right + 7 : left - 7, 9);
  }
}
function drawTimes(end) {
  const t = shown(), every = width < 600 ? 30 : 15;
  plot.fillStyle = ink.soft;
  plot.textAlign = 'center';
  for (let ago = 120 - every; ago; ago -= every) {
    plot.fillText(ago + (ago === 120 - every ? ' s ago' : ' s'), x(end - 1000 * ago), 134);
  }
  plot.fillStyle = ink.blue;
  plot.fillRect(clamp(x(t), 1.5, width) - 1.5, 0, 1.5, BOTTOM);
  if (end - t < 3000) return;
  const ago = `${Math.round((end - t) / 1000)} s ago`, left = clamp(x(t) - 24, 0, width - 48);
  plot.clearRect(left - 8, BOTTOM + 2, 64, 20);
  plot.textAlign = 'left';
  plot.fillText(ago, left, 134);
}
