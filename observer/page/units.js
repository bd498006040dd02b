/* Fees and the amounts in events, in the unit that the application names. */

import {decimal, untrusted} from './parts.js';

/** @typedef {{name: string, decimals: number, fields: string[]}} Unit */

/** @type {?Unit} That of the running kernel. */
let unit = null;

/** @param {?Unit} named */
export const setUnit = named => { unit = named; };

export const hasUnit = () => unit !== null;

/**
 * @param {string} amount in decimal
 * @returns {HTMLElement}
 */
export function inUnit(amount) {
  const text = unit ? `${decimal(amount, unit.decimals)} ${unit.name}` : `${decimal(amount, 0)} unit${amount === '1' ? '' : 's'}`;
  return Object.assign(untrusted(text), {className: 'amount'});
}

/**
 * An `amount` beside a `token` counts that token.
 * @param {string} field
 * @param {Record<string, string>} values all fields of the event
 */
export const countsUnit = (field, values) =>
  Boolean(unit?.fields.includes(field)) && /^\d+$/.test(values[field]) && !(field === 'amount' && 'token' in values);
