/* The sentences at the top, and the members' table: written once a second, rounded to what matters. */

import {showsNetwork, viewTitle} from './explorer.js';
import {blocks, isAway, lanes, net, presence, seconds, states} from './facts.js';
import {light} from './graph.js';
import {$, clock, listed, make, period, rough, say, spelled, wait, whole} from './text.js';
import {LATE, SPAN, lastAt, ours, shown} from './time.js';

const OFTEN = 85;                  // % of rounds; who is in fewer of them wants a look
const SILENT = 3000;               // ms after which the observer is missed
let met = [];                      // the members in the table

function meet() {
  met = net.members;
  $('members').replaceChildren(...met.map(({name}, a) => make('tr', {
    onpointerenter: () => light(a),
    onpointerleave: () => light(-1),
  }, make('td', {textContent: a + 1}), make('td', {textContent: name}), make('td'), make('td'))));
}

/* On every view, because nothing else on them shows that the rollup runs no transaction. */
function writeHalt(halt) {
  $('halt').hidden = !halt;
  if (!halt) return;
  const advice = halt.exits_work ? 'Only deposits and transactions that are forced through L1 run, so you can still withdraw.' :
    'Do not deposit. Nobody can withdraw until the rollup has another kernel.';
  say('halt', `The rollup is halted. ${advice} The cause: ${halt.reason.replace('the rollup is halted: ', '')}.`);
}

/* The members that are offline, and whether the others are too few. */
function absent({members, up}) {
  const isBlind = up && members.every(member => !member.up), away = isBlind ? [] : members.filter(isAway);
  return {away, isStuck: away.reduce((stake, member) => stake - member.stake, net.stake) < net.network.quorum};
}

/* What is wrong now, also while the network's view shows an earlier moment. Empty if nothing is. */
function trouble(isSilent) {
  const state = states.at(-1);
  if (isSilent) return 'No word from the observer, so this page may be out of date. It keeps trying.';
  if (!state) return '';
  const {away, isStuck} = absent(state), [text, look] = health(state, away, [], isStuck);
  const rollup = state.rollup?.up === false ? 'The rollup does not answer.' : '';
  return [isStuck && 'Nothing can be ordered.', look && text, rollup].filter(Boolean).join(' ');
}

/* The network's view says it in its own sentences. */
function writeNotice(text) {
  say('notice', text);
  $('notice').hidden = !text || showsNetwork();
  document.title = (text ? '(!) ' : '') + [viewTitle(), 'DSN observer'].filter(Boolean).join(' – ');
}

export function writeWords() {
  const t = shown(), state = states[lastAt(states, t + LATE)] ?? states[0];
  const isSilent = ours() - net.heard > SILENT;
  writeNotice(trouble(isSilent));
  writeHalt(net.rollup?.halt);
  if (!state) return say('health', isSilent ? 'No word from the observer yet; trying again.' : '');
  if (met.map(({name}) => name).join() !== net.members.map(({name}) => name).join()) meet();
  const present = presence(t), {away, isStuck} = absent(state);
  writeRate(t, isStuck && away);
  const [text, look] = isSilent ? [`No word from the observer since ${clock(net.heard)}; trying again.`, true] :
    health(state, away, present, isStuck);
  say('health', text);
  $('health').classList.toggle('look', look);
  say('behind', rollupText(state.rollup, t));
  $('colours').hidden = !state.rollup;
  $('handover').hidden = !blocks.some(({handover, at}) => handover && at > t - SPAN);
  const {committee, epoch, handover, namespace} = net.network;
  const since = handover ? ` since pre-block ${whole(handover + 1)}` : '';
  say('lanes', lanes() === 1 ? '' : `This committee has ${spelled(lanes())} lanes, so a header’s parents are ${spelled(lanes())} ` +
    'rounds before it. Only one lane has lines. Point at any header to see its parents.');
  $('seats').hidden = !net.network.seats;
  $('shared').hidden = !namespace;
  say('network', committee.slice(0, 8));
  say('epoch', (namespace ? `, namespace ${namespace}` : '') + (handover || namespace ? `, epoch ${epoch}${since}` : ''));
  state.members.forEach((member, a) => writeMember($('members').rows[a], member, present[a], t));
}
function writeMember(row, {up, ready, since, rtt_us: trip}, present, t) {
  say(row.cells[2], !since ? '–' : !up ? 'offline ' + period(Math.max(0, t - since)) : ready ? whole(trip / 1000) + ' ms' : 'catching up');
  say(row.cells[3], present === null ? '–' : present + ' %');
  row.className = !up || present !== null && present < OFTEN ? 'look' : '';
}

function writeRate(t, away) {
  const end = lastAt(seconds, t + LATE), last = seconds[end] ?? {transactions: 0};
  const recent = seconds.slice(Math.max(0, end - 9), end + 1), sum = recent.reduce((n, s) => n + s.transactions, 0);
  const filled = recent.findLast(({transactions}) => transactions), isAlone = net.members.length === 1;
  const members = `${spelled(net.members.length)} member${isAlone ? '' : 's'}`, s = isAlone ? 's' : '';
  const many = sum < 30 ? (sum / 10).toFixed(1) : whole(rough(last.transactions || sum / 10));
  say('rate', away ? `Nothing can be ordered: ${listed(away.map(({name}) => name))} ${away.length > 1 ? 'are' : 'is'} offline` :
    !sum ? `Quiet: ${members} wait${s} for transactions ${net.network.namespace ? `of namespace ${net.network.namespace}` : 'to order'}` :
    `${members[0].toUpperCase()}${members.slice(1)} order${s} ${many} transactions a second, each in ${
      (filled.p50_ms / 1000).toFixed(2)}\u00a0s`);
  $('rate').classList.toggle('look', Boolean(away));
  say('throughput', whole(last.transactions) + ' a second');
  say('half', last.transactions ? wait(last.p50_ms) : '–');
  say('most', last.transactions ? `99 % in ${wait(last.p99_ms)}` : '');
}

/* Who takes part, and whether that wants a look. */
function health({members, up}, away, present, isStuck) {
  const names = list => listed(list.map(({name}) => name));
  const verb = list => list.length === 1 ? 'is' : 'are', there = members.filter(member => member.up);
  const online = `${there.length} of ${members.length} members ${verb(there)} online.`;
  if (!up) return ['The observer gets no pre-blocks from any member; it tries again.', true];
  if (away.length) {
    const since = clock(Math.min(...away.map(member => member.since))), them = away.length > 1 ? 'them' : 'it';
    const rest = isStuck ? 'Ordering resumes when a quorum is back.' : `Ordering continues without ${them}.`;
    return [`${online} ${names(away)} ${away.length > 1 ? 'have' : 'has'} been offline since ${since}. ${rest}`, true];
  }
  if (members.every(({up}) => !up)) return ['The members’ status is private, or their HTTP ports do not answer.', false];
  const starting = members.filter(({ready}) => !ready);
  if (starting.length) return [`${online} ${names(starting)} ${verb(starting)} catching up.`, false];
  if (members.length === 1) return ['The only member is online.', false];
  const late = members.filter((_, a) => present[a] !== null && present[a] < OFTEN);
  return [online + (late.length ? ` ${names(late)} ${verb(late)} often late.` : ''), false];
}
function rollupText(rollup, t) {
  if (!rollup) return '';
  if (!rollup.up) return 'The rollup does not answer.';
  if (rollup.halt) return 'The rollup executes no pre-block.';
  const next = blocks.find(({index, at}) => index > rollup.applied && at <= t);
  return next ? `The oldest pre-block has waited ${period(t - next.at + 500)} for the rollup.` : 'No pre-block is waiting.';
}
