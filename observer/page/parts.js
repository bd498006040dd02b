/* What the explorer's views are built from. A string always becomes a text node. */

import {copyButton} from './copy.js';
import {link, tokenLink} from './links.js';
import {make} from './text.js';

/** @typedef {Node | string} Part */

/**
 * @param {string} title
 * @param {...Part} parts
 * @returns {HTMLElement}
 */
export const section = (title, ...parts) => make('section', {}, make('h2', {textContent: title}), ...parts);

/**
 * @param {string} kind
 * @param {string} [name] a hash or an address, in full
 * @returns {HTMLElement}
 */
export const heading = (kind, name) =>
  make('hgroup', {}, make('h1', {textContent: kind}), name ? make('p', {className: 'mono soft'}, name, copyButton(name)) : '');

/** @type {(...parts: Part[]) => HTMLElement} */
export const note = (...parts) => make('p', {className: 'soft note'}, ...parts);

/** @type {(text: string) => HTMLElement} */
export const problem = text => make('p', {className: 'note look', textContent: text});

/** @type {(text: string) => HTMLElement} */
export const mono = text => make('span', {className: 'mono', textContent: text});

/**
 * Text that a user or an application wrote. `bdi` keeps its direction marks from reordering ours.
 * @type {(text: string) => HTMLElement}
 */
export const untrusted = text => make('bdi', {textContent: text});

/**
 * Leaves out the rows that have no value.
 * @param {[Part, Part | Part[] | null | undefined][]} rows
 * @returns {HTMLElement}
 */
export const fields = rows => make('dl', {}, ...rows.flatMap(([name, value]) =>
  value === null || value === undefined ? [] : [make('dt', {}, name), make('dd', {}, ...[value].flat())]));

/**
 * On a narrow screen each cell becomes a line with its column's name.
 * @param {string[]} columns
 * @param {(Part | Part[])[][]} rows
 * @returns {HTMLElement}
 */
export function table(columns, rows) {
  /** @type {(parts: Part | Part[], i: number) => HTMLElement} */
  const cell = (parts, i) => {
    const content = [parts].flat().filter(Boolean);
    const element = make('td', {}, content.length ? make('div', {}, ...content) : '');
    element.dataset.column = columns[i];
    return element;
  };
  return make('table', {className: 'list'},
    make('thead', {}, make('tr', {}, ...columns.map(textContent => make('th', {textContent})))),
    make('tbody', {}, ...rows.map(cells => make('tr', {}, ...cells.map(cell)))));
}

/**
 * Links that look like buttons. Those without a path are left out.
 * @param {Record<string, string | false | null>} paths by label
 * @returns {HTMLElement}
 */
export const buttons = paths => make('p', {className: 'buttons'},
  ...Object.entries(paths).flatMap(([label, path]) => path ? [link(path, label, 'button')] : []));

/**
 * Buttons, of which the one with the path `chosen` is marked.
 * @param {Record<string, string>} paths by label
 * @param {string} chosen
 */
export function choices(paths, chosen) {
  const all = buttons(paths);
  all.querySelectorAll('a')[Object.values(paths).indexOf(chosen)]?.setAttribute('aria-current', 'true');
  return all;
}

/**
 * "1500000" with 6 decimals is "1.5".
 * @param {string} digits
 * @param {number} decimals
 */
export function decimal(digits, decimals) {
  const padded = digits.padStart(decimals + 1, '0'), point = padded.length - decimals;
  const fraction = padded.slice(point).replace(/0+$/, '');
  return BigInt(padded.slice(0, point)).toLocaleString('en') + (fraction && '.' + fraction);
}

/** @param {string} mutez in decimal */
export const tez = mutez => decimal(mutez, 6) + ' tez';

/**
 * An amount of tez, or of a token in its smallest unit.
 * @type {(funds: {amount: string, token?: ?string}, isShort?: boolean) => Part[]}
 */
export const funds = ({amount, token}, isShort = false) =>
  token ? [BigInt(amount).toLocaleString('en'), ' of ', tokenLink(token, isShort)] : [tez(amount)];

/** @param {number} ms */
export const dateAndTime = ms => new Date(ms).toLocaleString('en-GB', {dateStyle: 'medium', timeStyle: 'long'});
