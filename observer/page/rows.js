/* The application's tables, and their rows as people read them. The application chooses every name and text in them. */

import {accountLink, link, shorten, tokenLink, withQuery} from './links.js';
import {ask} from './observer.js';
import {dateAndTime, fields, mono, note, section, table, tez, untrusted} from './parts.js';
import {messageOf} from './problems.js';
import {make} from './text.js';

/**
 * The types are schemas of /openapi.json.
 * @typedef {{name: string, type: string}} Field
 * @typedef {{name: string, key: Field[], value: Field[], rows: ?number}} Table
 * @typedef {string | number | boolean} Value
 * @typedef {{key: Record<string, Value>, value: Record<string, Value>}} Row
 * @typedef {{preblock: number, rows: Row[], cursor: ?string}} Page
 * @typedef {import('./parts.js').Part} Part
 */

const ROWS_OF_ACCOUNT = 10;        // of each table
const DATE_MS_MAX = 8.64e15;
const ZERO_ADDRESS = 'tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU';      // of a field that the application never set

/**
 * @param {import('./links.js').Query} query
 * @returns {Promise<Table[]>}
 */
export const askTables = async (query = {}) => (await ask(withQuery('tables', query))).tables;

/** @type {(name: string, query: import('./links.js').Query) => Promise<Page>} */
export const askRows = (name, query) => ask(withQuery('tables/' + encodeURIComponent(name), query));

/** @type {(name: string, query?: import('./links.js').Query) => string} */
export const tablePath = (name, query = {}) => withQuery('table/' + encodeURIComponent(name), query);

/**
 * Only the declared type decides: a text that looks like an address or a number stays a text.
 * @param {string} type
 * @param {Value} value
 * @returns {Part}
 */
function show(type, value, isShort = true) {
  const text = String(value);
  if (type === 'tez') return tez(text);
  if (type === 'time') return Number(value) > 0 && Number(value) <= DATE_MS_MAX ? dateAndTime(Number(value)) : text;
  if (type === 'address') return text === ZERO_ADDRESS ? make('span', {title: text}, 'none') : accountLink(text, isShort);
  if (type === 'token') return tokenLink(text, isShort);
  if (type.startsWith('bytes')) return Object.assign(mono(isShort && text.length > 64 ? shorten(text) : text), {title: text});
  return /^[ui]\d/.test(type) ? text.replace(/\d+/, digits => BigInt(digits).toLocaleString('en')) : untrusted(text);
}

/** @type {(declared: Field[], values: Record<string, Value>, isShort?: boolean) => Part[]} */
const cells = (declared, values, isShort) => declared.map(({name, type}) => show(type, values[name], isShort));

/**
 * @param {Table} declared
 * @param {Row[]} rows
 * @param {number} omitted first fields of the key that all rows share
 */
export function rowTable(declared, rows, omitted = 0) {
  const key = declared.key.slice(omitted), {value} = declared;
  const list = table([...key, ...value].map(({name}) => name), rows.map(row => [...cells(key, row.key), ...cells(value, row.value)]));
  return make('div', {className: 'rows'}, list);
}

/**
 * @param {Table} declared
 * @param {string} account
 * @param {Page} page
 */
function holding(declared, account, {rows, cursor}) {
  const path = tablePath(declared.name, {prefix: JSON.stringify([account])}), {key, value} = declared;
  const values = cells(value, rows[0].value, false);
  return make('li', {}, make('h3', {}, link(path, declared.name)),
    key.length > 1 ? rowTable(declared, rows, 1) :
    value.length ? fields(value.map(({name}, i) => [name, values[i]])) : note('The account is in this set.'),
    cursor === null ? '' : note(link(path, 'All its rows')));
}

/**
 * The account's rows in every table whose key begins with an address.
 * @param {string} account
 * @returns {Promise<HTMLElement>}
 */
export async function balances(account) {
  try {
    const tables = (await askTables()).filter(({key}) => key[0].type === 'address');
    if (!tables.length) return section('Balances', note('The application has no table of accounts, so only it knows their balances.'));
    const pages = await Promise.all(tables.map(({name}) => askRows(name, {prefix: account, limit: ROWS_OF_ACCOUNT})));
    const empty = tables.filter((_, i) => !pages[i].rows.length).map(({name}) => name);
    return section('Balances',
      make('ol', {id: 'balances'}, ...tables.map((one, i) => pages[i].rows.length ? holding(one, account, pages[i]) : '')),
      empty.length ? note(`It has no row in the ${empty.length > 1 ? 'tables' : 'table'} `, untrusted(empty.join(', ')), '.') : '');
  } catch (error) {
    return section('Balances', note(`They cannot be read now. ${messageOf(error)}`));
  }
}
