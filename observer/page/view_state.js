/* The state browser: the application's tables, and the paths of durable storage. */

import {link, preblockLink, withQuery} from './links.js';
import {ask} from './observer.js';
import {buttons, choices, fields, heading, mono, note, problem, section, table, untrusted} from './parts.js';
import {Problem, messageOf} from './problems.js';
import {askRollup} from './rollup.js';
import {askRows, askTables, rowTable, tablePath} from './rows.js';
import {make, plural, readable, whole} from './text.js';

/** @typedef {import('./rows.js').Table} Table */
/** @typedef {import('./rows.js').Field} Field */
/** @typedef {import('./parts.js').Part} Part */
/** @typedef {import('./links.js').Query} Query */
/** @typedef {import('./view_rollup.js').View} View */

const PAGE = 25, NAMES = 50;
const BYTES_SHOWN = 2048;

/** @param {Field[]} declared */
const declaration = declared => untrusted(declared.map(({name, type}) => `${name}: ${type}`).join(', '));

/** @param {Table} declared */
const count = ({rows}) => rows === null ? 'unknown until all have moved here' : whole(rows);

/* ---- paths ----------------------------------------------------------------------------------- */

/** @param {string} path */
const pathLink = (path, text = path) => link(withQuery('state', {path}), text, 'mono');

/** @param {string} path */
async function valueAt(path) {
  /** @type {{preblock: number, value: ?string}} */
  const {preblock, value} = await ask(withQuery('state', {path}));
  if (value === null) return '';
  const shown = value.slice(0, 2 * BYTES_SHOWN), text = readable(shown), size = value.length / 2;
  return section('Value', fields([
    ['Size', plural(size, 'byte') + (size > BYTES_SHOWN ? `, of which ${whole(BYTES_SHOWN)} are shown` : '')],
    ['Bytes', shown ? make('span', {className: 'mono bytes', textContent: shown}) : null],
    ['As a number', [1, 2, 4, 8, 16].includes(size) ? BigInt('0x' + value).toLocaleString('en') + ', if it is big-endian' : null],
    ['As text', text && untrusted(text)],
    ['Pre-block', preblockLink(preblock)],
  ]));
}

/**
 * The empty name comes first, and says that the path has a value.
 * @param {string} path
 * @param {?string} after
 * @returns {Promise<Part[]>}
 */
async function contents(path, after) {
  /** @type {string[]} This route is not below /v1. */
  const found = await ask(withQuery('../state/subkeys', {path, after_key: after, limit: NAMES + 2}));
  const names = found.filter(Boolean), shown = names.slice(0, NAMES), parent = path === '/' ? '' : path;
  if (!found.length && after === null) return [note('The state has nothing at this path.')];
  return [found[0] === '' ? await valueAt(path) : '', names.length || after !== null ? section('Paths',
    make('ol', {id: 'paths'}, ...shown.map(name => make('li', {}, pathLink(`${parent}/${name}`, name)))), buttons({
      First: after !== null && withQuery('state', {path}),
      Next: names.length > NAMES && withQuery('state', {path, after: shown.at(-1)}),
    })) : ''];
}

/** @param {string} path */
function trail(path) {
  const steps = path.split('/').slice(1);
  return make('p', {id: 'trail'}, link('state', 'State'), ...steps.flatMap((step, i) =>
    [' / ', i + 1 < steps.length ? pathLink('/' + steps.slice(0, i + 1).join('/'), step) : mono(step)]));
}

/** @type {View} */
export async function stateView({query}) {
  const {rollup, trouble} = await askRollup(), path = query.get('path') ?? '/', after = query.get('after');
  if (!rollup) return [heading('State'), note(trouble)];
  if (path !== '/') return [heading('Path'), trail(path), ...await contents(path, after)];
  const [tables, paths] = await Promise.all([askTables().catch(messageOf), contents(path, after)]);
  return [heading('State', rollup.address), note(`Optimistic, at pre-block ${whole(rollup.preblock)}.`),
    section('Tables', typeof tables === 'string' ? problem(tables) : !tables.length ? note('The application has none.') :
      make('div', {id: 'tables'}, table(['Name', 'Key', 'Value', 'Rows'],
        tables.map(one => [link(tablePath(one.name), one.name), declaration(one.key), declaration(one.value), count(one)])))),
    ...paths];
}

/* ---- a table --------------------------------------------------------------------------------- */

/**
 * The URL has a key's first fields as the visitor typed them, in a JSON array.
 * @param {?string} text
 * @returns {string[]}
 */
function typedIn(text) {
  try {
    const typed = JSON.parse(text ?? '[]');
    if (Array.isArray(typed)) return typed.map(String);
  } catch { /* then it has commas, as the API also allows */ }
  return String(text).split(',');
}

/**
 * Takes numbers as this page shows them. The sequencer says what is wrong with any other text.
 * @param {string} text
 * @param {Field} [field]
 */
function forApi(text, field) {
  if (!field || field.type.startsWith('text')) return text;
  const plain = text.replace(/[,\s]/g, '');
  if (field.type !== 'tez') return plain;
  const [, units, fraction = ''] = /^(\d+)(?:\.(\d{1,6}))?(?:tez)?$/.exec(plain) ?? [];
  if (!units) throw new Problem(`field ${field.name}: expected tez with at most 6 decimals, such as 1.5`);
  return units + fraction.padEnd(6, '0');
}

/**
 * @param {Table} declared
 * @param {string[]} typed
 * @param {Query} kept
 */
function search({name, key}, typed, kept) {
  const inputs = key.map(({type}, i) => /** @type {HTMLInputElement} */ (make('input', {defaultValue: typed[i] ?? '',
    placeholder: type === 'time' ? 'ms since 1970' : type, autocomplete: 'off', spellcheck: false, autocapitalize: 'none'})));
  const form = make('form', {id: 'key'}, ...key.map((field, i) => make('label', {}, untrusted(field.name), inputs[i])),
    make('p', {className: 'buttons'}, make('button', {name: 'prefix', textContent: 'Find'}),
      make('button', {name: 'start', textContent: 'Start here'})));
  form.onsubmit = (/** @type {SubmitEvent} */ event) => {
    const texts = inputs.map(input => input.value);
    event.preventDefault();
    while (texts.at(-1) === '') texts.pop();
    location.hash = '#/' + tablePath(name, {...kept, [event.submitter?.getAttribute('name') ?? 'prefix']: texts.length ? JSON.stringify(texts) : null});
  };
  return form;
}

/**
 * @param {Table} declared
 * @param {Record<string, ?string>} view
 * @param {?string} cursor
 * @returns {Promise<Part[]>}
 */
async function rowsOf(declared, view, cursor) {
  const {name, key} = declared, {prefix, start, order, final} = view;
  /** @param {?string} text */
  const bound = text => text && JSON.stringify(typedIn(text).map((one, i) => forApi(one, key[i])));
  const {preblock, rows, cursor: next} = await askRows(name,
    {prefix: bound(prefix), [order === 'desc' ? 'to' : 'from']: bound(start), order, final, cursor, limit: PAGE});
  return [rows.length ? rowTable(declared, rows) : note(prefix || start || cursor ? 'No row has such a key.' : 'The table is empty.'),
    buttons({First: cursor !== null && tablePath(name, view), Next: next && tablePath(name, {...view, cursor: next})}),
    note(`The ${final === 'true' ? 'final' : 'optimistic'} state at pre-block ${whole(preblock)}.`)];
}

/** @type {View} */
export async function tableView({id, query}) {
  const [prefix, start, order, final] = ['prefix', 'start', 'order', 'final'].map(name => query.get(name));
  const {rollup, trouble} = await askRollup(), view = {prefix, start, order, final};
  if (!rollup) return [heading('Table', id), note(trouble)];
  const declared = (await askTables({final})).find(({name}) => name === id);
  if (!declared) return [heading('No such table', id), note(link('state', 'The application’s tables'))];
  return [heading('Table', id),
    fields([['Key', declaration(declared.key)], ['Value', declared.value.length ? declaration(declared.value) : null], ['Rows', count(declared)]]),
    search(declared, typedIn(prefix ?? start), {order, final}),
    make('div', {className: 'choices'},
      choices({Ascending: tablePath(id, {...view, order: null}), Descending: tablePath(id, {...view, order: 'desc'})}, tablePath(id, view)),
      choices({Optimistic: tablePath(id, {...view, final: null}), Final: tablePath(id, {...view, final: 'true'})}, tablePath(id, view))),
    ...await rowsOf(declared, view, query.get('cursor')).catch(error => [problem(messageOf(error))])];
}
