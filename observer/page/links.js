/* The page's URLs. They are fragments, so they also work under a reverse proxy's prefix.
 *
 *   #/tx/HASH[?preblock=&position=]     #/preblock/INDEX[?position=]     #/account/ADDRESS[?after=]
 *   #/outcome/ID                        #/outcomes[?kind=&after=]        #/bridge[?before=]
 *   #/token/TOKEN[?after=]              #/state[?path=&after=]           #/table/NAME[?prefix=&start=&order=&final=&cursor=] */

import {copyButton} from './copy.js';
import {make, whole} from './text.js';

export const HASH = /^[0-9a-f]{64}$/;
export const ACCOUNT = /^((tz[1-57a]|KT1)[1-9A-HJ-NP-Za-km-z]{33}|0x[0-9a-fA-F]{40})$/;
export const TOKEN = /^KT1[1-9A-HJ-NP-Za-km-z]{33}:(\d{1,37}|ticket:[0-9a-f]{40})$/;
export const OUTCOME_ID = /^(item|withdrawal|end|timer-\d{1,18})-\d{1,18}$/;

/** @typedef {{view: string, id: string, query: URLSearchParams}} Route */
/** @typedef {Record<string, string | number | null | undefined>} Query */

/** @returns {Route} */
export function currentRoute() {
  const [path, query] = location.hash.split('?'), [, view = '', id = ''] = path.split('/');
  return {view, id, query: new URLSearchParams(query)};
}

/**
 * Leaves out the parameters that have no value.
 * @param {string} path
 * @param {Query} query
 */
export function withQuery(path, query) {
  const pairs = Object.entries(query).flatMap(([name, value]) => value === null || value === undefined ? [] : [[name, `${value}`]]);
  return pairs.length ? `${path}?${new URLSearchParams(pairs)}` : path;
}

/**
 * @param {string} path
 * @param {string} text
 * @returns {HTMLElement}
 */
export const link = (path, text, className = '') => make('a', {href: '#/' + path, textContent: text, className});

/** @param {string} text */
export const shorten = text => text.length > 16 ? `${text.slice(0, 8)}…${text.slice(-5)}` : text;

/** @param {number} index */
export const preblockLink = index => index > 0 ? link('preblock/' + index, whole(index)) : 'before the first';

/**
 * A link to a hash, an address or a token. In full it has a button that copies it. Shortened, it has the whole as its title.
 * @param {string} view
 * @param {string} id
 * @returns {HTMLElement}
 */
export const idLink = (view, id, isShort = false) => isShort ?
  Object.assign(link(`${view}/${id}`, id.split(':').map(shorten).join(':'), 'mono'), {title: id}) :
  make('span', {}, link(`${view}/${id}`, id, 'mono'), copyButton(id));

/**
 * A link if the text is a token.
 * @param {string} text
 */
export const tokenLink = (text, isShort = false) => TOKEN.test(text) ? idLink('token', text, isShort) : make('bdi', {textContent: text});

/**
 * A link if the text is an address. An application can put any text here.
 * @param {string} text
 */
export const accountLink = (text, isShort = false) => ACCOUNT.test(text) ? idLink('account', text, isShort) : make('bdi', {textContent: text});

/**
 * A call's action, in which each address and token is a link.
 * @param {string} action
 * @returns {HTMLElement}
 */
export const actionText = (action, isShort = false) => make('bdi', {}, ...action.split(/( )/).map(word =>
  ACCOUNT.test(word) ? accountLink(word, isShort) : TOKEN.test(word) ? tokenLink(word, isShort) : word));
