/* The observer over HTTP: questions, and the stream of events that the page lives from. */

import {blocks, net, onDag, onPreblock, onSecond, onState} from './facts.js';
import {NO_ANSWER, Problem, problemOf} from './problems.js';
import {notePreblock, noteSeen, withSeen} from './session.js';
import {compareRoughly, ours} from './time.js';

const REPLICAS_TRIED = 20;
const ANSWER_MS = 40000;           // longer than a server waits; a connection can die without a word

async function request(path, options) {
  try {
    const response = await fetch(path, {...options, signal: AbortSignal.timeout(ANSWER_MS)});
    return {response, text: await response.text()};
  } catch {
    throw new Problem(NO_ANSWER);
  }
}

/* A proxy in front of the observer has its own pages of errors. */
function parse(text) {
  try {
    return JSON.parse(text);
  } catch {
    throw new Problem(NO_ANSWER);
  }
}

/* With it, the same bytes can be sent again and are ordered once. Null: this observer issues none. */
export async function askTicket() {
  const {response, text} = await request('readyz'), issued = response.headers.get('dsn-ticket');
  if (!response.ok) parse(text);
  const digits = Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, '0'));
  return issued && issued + digits.join('');
}

/* Throws only a Problem. */
export async function ask(path, options, tries = REPLICAS_TRIED) {
  const {response, text} = await request(withSeen('v1/' + path), options), answer = parse(text);
  compareRoughly(response.headers.get('date'));
  noteSeen(response.headers.get('dsn-seen'));
  if (answer?.code === 'replica_behind' && tries > 1) {
    await new Promise(done => setTimeout(done, 50));
    return ask(path, options, tries - 1);
  }
  if (!response.ok) throw problemOf(response.status, answer);
  return answer;
}

/* A page that is new, or was cut off for long, begins with so many pre-blocks. */
const RECALLED = 800;
const TAKERS = {state: onState, preblock: onPreblock, dag: onDag, second: onSecond};
let source = null, connecting = false, opened = 0;

/* Goes on where it was. A page that nobody sees lets go: browsers keep few connections to one place. */
export async function connect() {
  if (connecting || document.hidden) return;
  connecting = true;
  source?.close();
  try {
    const {network, archive: {first, last}} = await ask('status'), known = blocks.at(-1)?.index ?? 0;
    if (net.network.committee && ['committee', 'namespace'].some(name => net.network[name] !== network[name])) location.reload();
    source = new EventSource(withSeen(`v1/events?dag=1&after=${Math.max(known, last - RECALLED, first - 1)}`));
    for (const [name, take] of Object.entries(TAKERS)) {
      source.addEventListener(name, event => {
        net.heard = ours();
        const data = JSON.parse(event.data);
        if (name === 'preblock') notePreblock(data.index);
        if (name !== 'state' && (data.network ?? data).epoch > net.network.epoch) connect();      // for the new members
        else take(data);
      });
    }
    source.onerror = () => source.close();
    opened = ours();
  } catch { /* tried again */ }
  connecting = false;
}
document.addEventListener('visibilitychange', () => document.hidden ? source?.close() : connect());

/* A connection can also die without a word. */
setInterval(() => {
  const silence = ours() - Math.max(net.heard, opened);
  if (source?.readyState !== EventSource.OPEN && silence > 1500 || silence > 8000) connect();
}, 1500);
