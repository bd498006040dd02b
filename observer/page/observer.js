/* The observer over HTTP: questions, and the stream of events that the page lives from. */

import {blocks, net, onDag, onPreblock, onSecond, onState} from './facts.js';
import {notePreblock, noteSeen, withSeen} from './session.js';
import {compareRoughly, ours} from './time.js';

const REPLICAS_TRIED = 20;

export async function ask(path, options, tries = REPLICAS_TRIED) {
  const response = await fetch(withSeen('v1/' + path), options), answer = await response.json();
  compareRoughly(response.headers.get('date'));
  noteSeen(response.headers.get('dsn-seen'));
  if (answer.code === 'replica_behind' && tries > 1) {
    await new Promise(done => setTimeout(done, 50));
    return ask(path, options, tries - 1);
  }
  if (!response.ok) throw Object.assign(new Error(answer.message), {code: answer.code, outcome: answer.outcome});
  return answer;
}

/* A page that is new, or was cut off for long, begins with so many pre-blocks. */
const RECALLED = 800;
const TAKERS = {state: onState, preblock: onPreblock, dag: onDag, second: onSecond};
let source = null, connecting = false;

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
    net.heard = ours();
  } catch { /* tried again */ }
  connecting = false;
}
document.addEventListener('visibilitychange', () => document.hidden ? source?.close() : connect());

/* A connection can also die without a word. */
setInterval(() => {
  const silence = ours() - net.heard;
  if (source?.readyState !== EventSource.OPEN && silence > 1500 || silence > 8000) connect();
}, 1500);
