/* What the observer told: the DAG and its order, pre-blocks, and the figures of each second. */

import {clamp} from './text.js';
import {SPAN, compareClocks, lastAt, now, ours} from './time.js';

const KEEP = 8192;                 // rounds remembered

export const net = {
  members: [], network: {committee: '', epoch: -1, quorum: 0}, stake: 0, rollup: null,
  archive: {first: 1, last: 0},    // pre-blocks that were there when we came
  heard: ours(), changed: 0,
  withoutDag: ours(),              // since when we wait for the first news of the DAG; Infinity: there were some
};
const rounds = [];                 // at round % KEEP
export const heads = [];           // {at, r}: when a round was first seen
export const orders = [];          // {at, r, a, low, vertices}: ordered for itself; what it took along, down to which round
export const blocks = [];          // pre-blocks in order
export const seconds = [];         // {at, transactions, p50_ms, p99_ms}
export const states = [];          // {at, members, rollup, up}: one a second
export const absences = [];        // {a, from, to}

const trim = (list, max) => { if (list.length > max * 1.2) list.splice(0, list.length - max); };

/* {r, vertices by author, contents by author, skipped: authors, and since when} */
export function roundOf(r) {
  const found = rounds[r % KEEP];
  return found?.r === r ? found : undefined;
}
const openRound = r => roundOf(r) ?? (rounds[r % KEEP] =
  {r, vertices: [], contents: [], skipped: [], skippedAt: Infinity});
export const vertexOf = (r, a) => roundOf(r)?.vertices[a];
export const lanes = () => net.network.lanes ?? 1;                      // rounds from a header to its parents
export const headAt = t => heads[lastAt(heads, t)]?.r ?? 0;
export const orderAt = t => orders[lastAt(orders, t)];
export const isPresent = ({epoch}) => epoch === net.network.epoch;      // rounds and members are those of one epoch
export const nameOf = a => net.members[a]?.name ?? '';

/* The lowest round of which something was learnt since the last call. */
let touched = Infinity;
const touch = r => { touched = Math.min(touched, r); };
export function takeTouched() {
  const lowest = touched;
  touched = Infinity;
  return lowest;
}

/* ---- the DAG --------------------------------------------------------------------------------- */

const masks = new Map();           // few masks occur often
function authorsIn(mask) {
  let list = masks.get(mask);
  if (!list) {
    list = net.members.map((_, a) => a).filter(a => Math.floor(mask / 2 ** a) % 2);
    if (masks.size > 5000) masks.clear();
    masks.set(mask, list);
  }
  return list;
}

/* What is told of at once did not happen at once: headers are certified, and ordered, about so many ms after they were made. */
const usual = {certified: 200, ordered: 300};
function momentOf(what, made, learnt) {
  usual[what] += clamp((learnt - made - usual[what]) / 50, -.5, .5);
  return Math.min(learnt, made + usual[what]);
}

export function onDag(news) {
  net.withoutDag = Infinity;
  if (isPresent(news)) grow(news);
}
function grow({learnt, vertices, anchors}) {
  net.changed = learnt;
  for (const [r, a, made, parents, batches] of vertices) {
    if (vertexOf(r, a)) continue;
    const at = momentOf('certified', made, learnt);
    openRound(r).vertices[a] = {r, a, made, at, parents: authorsIn(parents), batches, ordered: Infinity, order: null};
    if (r > (heads.at(-1)?.r ?? 0)) heads.push({at: Math.max(at, heads.at(-1)?.at ?? 0), r});
    touch(r);
  }
  for (const [r, authors, skipped] of anchors) {
    if (r <= (orders.at(-1)?.r ?? 0)) continue;
    for (const vertex of authors.map(a => vertexOf(r, a)).filter(Boolean)) {
      order(vertex, Math.max(momentOf('ordered', vertex.made, learnt), vertex.at, orders.at(-1)?.at ?? 0));
    }
    Object.assign(openRound(r), {skipped, skippedAt: orders.at(-1)?.at ?? 0});
    touch(r);
  }
  trim(heads, KEEP);
  trim(orders, KEEP);
}

/* It takes along all that it reaches and that none before it did: by round and member, itself last. */
function order({r, a}, at) {
  const entry = {at, r, a, low: r, vertices: []}, waiting = [vertexOf(r, a)];
  const isFirst = !orders.length;                          // what was ordered before our time is not told apart
  for (let vertex; (vertex = waiting.pop());) {
    if (vertex.ordered < Infinity) continue;
    Object.assign(vertex, isFirst ? {ordered: vertex.at} : {ordered: at, order: entry});
    entry.vertices.push(vertex);
    entry.low = Math.min(entry.low, vertex.r);
    waiting.push(...vertex.parents.map(a => vertexOf(vertex.r - lanes(), a)).filter(Boolean));
  }
  entry.vertices.sort((v, w) => v.r - w.r || v.a - w.a);
  orders.push(entry);
  touch(entry.low);
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

export function onPreblock({index, digest, previous, epoch, handover, round, learnt, transactions, vertices}) {
  const last = blocks.at(-1)?.index ?? 0;
  if (index <= last) return;
  if (last > 0 && index === last + 1 && previous !== blocks.at(-1).digest) location.reload();      // the chain has changed
  if (index > net.archive.last) compareClocks(learnt);
  /* Of those before our time we know that the rollup has them, not since when. */
  const settled = known => index <= known ? {level: 0, seen: learnt} : null, {accepted, applied, finalized} = net.rollup ?? {};
  const block = {index, digest, epoch, handover, round, at: learnt, transactions, posted: settled(accepted),
    applied: settled(applied), finalized: settled(finalized)};
  blocks.push(block);
  trim(blocks, 8000);
  if (!isPresent(block)) return;
  for (const [r, a, , , batches, count, bytes] of vertices) {
    // A large vertex continues in the next pre-block.
    const {contents} = openRound(r), part = contents[a]?.block.index === index - 1 ? contents[a] : {batches: 0, count: 0, bytes: 0};
    contents[a] = {block, batches: part.batches + batches, count: part.count + count, bytes: part.bytes + bytes};
  }
  /* Where members do not tell of the DAG, pre-blocks show some of it. */
  const authors = vertices.filter(([r]) => r === round).map(([, a]) => a);
  if (ours() - net.withoutDag > 15000) grow({learnt, vertices, anchors: [[round, authors, []]]});
}

/* Pre-blocks learn from the newest back how far the rollup took them. */
function noteRollup(rollup, t) {
  const note = (name, index) => {
    for (let i = blocks.length - 1; i >= 0 && !blocks[i][name]; i--) {
      if (blocks[i].index <= index) blocks[i][name] = {level: rollup.level, seen: t};
    }
  };
  note('posted', rollup.accepted);
  note('applied', rollup.applied);
  note('finalized', rollup.finalized);
}
export const reached = (step, t) => step && step.seen <= t;

/* ---- figures of each second ------------------------------------------------------------------ */

export const isAway = ({up, since}) => !up && since > 0;                // a new member was not asked yet

export function onState({network, archive, members, rollup, seconds: past}) {
  const t = now(), missed = seconds.length ? Math.round((t - seconds.at(-1).at) / 1000) : SPAN / 1000;
  const first = past.findIndex(({preblocks}) => preblocks);          // nobody counted before
  if (missed > 0) seconds.push(...past.slice(seconds.length || first < 0 ? -missed : first));
  if (!isPresent(network)) {
    rounds.length = heads.length = orders.length = states.length = absences.length = 0;
    masks.clear();
  }
  Object.assign(net, {network, archive, members, stake: members.reduce((sum, {stake}) => sum + stake, 0)});
  note({archive, members, rollup}, t);
}
export function onSecond({archive, members, rollup, seconds: [second]}) {
  seconds.push(second);
  trim(seconds, 150);
  note({archive, members, rollup}, now());
}
function note({archive, members, rollup}, t) {
  seconds.forEach((second, i) => { second.at = t - 1000 * (seconds.length - 1 - i); });
  members.forEach((member, a) => {
    member.name = member.name.replace(/^(seat-[0-9a-f]{8})[0-9a-f]{24}$/, '$1');      // the page Seats has it in full
    const open = absences.findLast(absence => absence.a === a && absence.to === Infinity);
    if (isAway(member) && !open) absences.push({a, from: member.since, to: Infinity});
    if (member.up && open) open.to = member.since || t;
  });
  trim(absences, 500);
  states.push({at: t, members, rollup, up: archive.up});
  trim(states, 150);
  net.rollup = rollup ?? net.rollup;
  if (rollup) noteRollup(rollup, t);
}

/* How many of the last hundred rounds whose order is known have a header of each member, in %. */
export function presence(t) {
  const counts = net.members.map(() => 0), last = (orderAt(t)?.r ?? 0) - 2;
  let known = 0;
  for (let r = last; r > last - 100; r--) {
    const {vertices} = roundOf(r) ?? {vertices: []};
    known += vertices.length > 0;
    vertices.forEach((vertex, a) => { if (vertex?.at <= t) counts[a]++; });
  }
  return counts.map(count => known < 10 ? null : Math.round(100 * count / known));
}
