/* When things happened. An outcome has no time of its own: the application saw that of its pre-block. */

import {blocks} from './facts.js';
import {withQuery} from './links.js';
import {ask} from './observer.js';
import {dateAndTime} from './parts.js';
import {clock, make} from './text.js';

const SPAN = 20;                   // pre-blocks that one request covers
const KNOWN_MAX = 2000;

/** @type {Map<number, ?number>} Null: the observer has deleted it. */
const known = new Map();

/**
 * @param {number} first
 * @param {number} last
 */
async function learn(first, last) {
  const isReached = blocks.at(-1)?.index >= last;
  /** @type {{items: {index: number, timestamp: number}[]}} */
  const {items} = await ask(withQuery('preblocks', {before: last + 1, limit: last - first + 1}));
  for (let index = first; isReached && index <= last; index++) known.set(index, null);
  for (const {index, timestamp} of items) known.set(index, timestamp);
}

/**
 * Asks for the times that `timeOf` lacks.
 * @param {number[]} preblocks
 */
export async function learnTimes(preblocks) {
  if (known.size > KNOWN_MAX) known.clear();
  /** @type {[number, number][]} */
  const spans = [];
  for (const index of preblocks.filter(one => one > 0 && !known.has(one)).sort((a, b) => a - b)) {
    const span = spans.at(-1);
    if (span && index < span[0] + SPAN) span[1] = index;
    else spans.push([index, index]);
  }
  await Promise.allSettled(spans.map(span => learn(...span)));
}

/**
 * Without the date if that is today. Empty if the observer lacks the pre-block.
 * @param {number} preblock
 * @returns {HTMLElement | ''}
 */
export function timeOf(preblock) {
  const ms = known.get(preblock);
  if (ms === null || ms === undefined) return '';
  const date = new Date(ms), isToday = date.toDateString() === new Date().toDateString();
  return make('time', {title: dateAndTime(ms)}, isToday ? '' : date.toLocaleDateString('en-GB', {dateStyle: 'medium'}) + ' ', clock(ms));
}
