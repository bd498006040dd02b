/* Shows the view that the URL names, and keeps it up to date. It polls, because a browser allows few streams to one server. */

import {net} from './facts.js';
import {ACCOUNT, HASH, OUTCOME_ID, TOKEN, currentRoute, withQuery} from './links.js';
import {heading, note, problem} from './parts.js';
import {messageOf} from './problems.js';
import {askIfKnown} from './rollup.js';
import {make} from './text.js';
import {electionView} from './view_election.js';
import {preblockView} from './view_preblock.js';
import {accountView, bridgeView, latestView, outcomeView, outcomesView, tokenView} from './view_rollup.js';
import {stateView, tableView} from './view_state.js';
import {transactionView} from './view_transaction.js';

const REFRESH_MS = 2000;
const REST = 5;                    // a view that is slow to get rests this many times as long
const VIEWS = new Map([['', latestView], ['tx', transactionView], ['preblock', preblockView], ['account', accountView],
  ['outcome', outcomeView], ['outcomes', outcomesView], ['bridge', bridgeView], ['token', tokenView], ['state', stateView],
  ['table', tableView], ['seats', electionView]]);

const [network, explorer, latest] = ['live', 'view', 'latest'].map(id => /** @type {HTMLElement} */ (document.getElementById(id)));
let visit = 0;                     // counts changes of the URL; the answers for an earlier one are dropped

export const showsNetwork = () => !network.hidden;

/** The start of the window's title. */
export const viewTitle = () => showsNetwork() ? '' : explorer.querySelector('h1')?.textContent ?? '';

/** @param {import('./links.js').Route} route */
async function build(route) {
  const view = VIEWS.get(route.view);
  if (!view) return [heading('No such page'), note('This link names nothing that the observer shows.')];
  try {
    return await view(route);
  } catch (error) {
    return [route.view ? heading('Cannot show this page') : '', problem(messageOf(error))];
  }
}

/**
 * Replaces only the parts that changed, so that a selection or the focus elsewhere stays.
 * @param {HTMLElement} target
 * @param {import('./parts.js').Part[]} parts
 */
function update(target, parts) {
  const fresh = [...make('div', {}, ...parts.filter(Boolean)).childNodes], old = [...target.childNodes];
  fresh.forEach((node, i) => {
    if (!old[i]) target.append(node);
    else if (!old[i].isEqualNode(node)) old[i].replaceWith(node);
  });
  old.slice(fresh.length).forEach(node => node.remove());
}

async function show() {
  const mine = ++visit, route = currentRoute(), target = route.view ? explorer : latest;
  network.hidden = Boolean(route.view);
  explorer.replaceChildren(route.view ? note('Asking the observer.') : '');
  for (const tab of document.querySelectorAll('nav a')) {
    tab.setAttribute('aria-current', String(tab.getAttribute('href') === '#/' + (route.view === 'table' ? 'state' : route.view)));
  }
  while (mine === visit) {
    const isReady = net.network.epoch >= 0 && !document.hidden, began = performance.now();
    const parts = isReady ? await build(route) : null;
    if (parts && mine === visit && !target.querySelector('[aria-busy]')) update(target, parts);
    await new Promise(done => setTimeout(done, isReady ? Math.max(REFRESH_MS, REST * (performance.now() - began)) : 50));
  }
}

export function openExplorer() {
  addEventListener('hashchange', () => {
    scrollTo(0, 0);
    show();
  });
  show();
}

/**
 * The path of the view for what a visitor typed; null if it has no known form.
 * @param {string} text
 */
export async function pathFor(text) {
  const lower = text.toLowerCase(), hex = lower.replace(/^0x/, '');
  if (ACCOUNT.test(text)) return 'account/' + text;
  if (text.startsWith('/')) return withQuery('state', {path: text});
  if (TOKEN.test(text)) return 'token/' + text;
  if (OUTCOME_ID.test(lower)) return 'outcome/' + lower;
  if (/^sr1\w{33}$/.test(text)) return 'outcomes';
  if (HASH.test(hex)) return (!await askIfKnown('transactions/' + hex) && await askIfKnown('preblocks/' + hex) ? 'preblock/' : 'tx/') + hex;
  return /^\d{1,18}$/.test(text) ? 'preblock/' + text : null;
}
