/* Buttons that copy a hash or an address. */

import {make} from './text.js';

const COPIED_MS = 1500;

/**
 * Browsers give the clipboard to pages from this machine or over TLS; the others may copy what is selected.
 * @param {string} text
 */
export async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  const area = document.body.appendChild(make('textarea', {value: text}));
  area.select();
  document.execCommand('copy');
  area.remove();
}

/**
 * The text is in an attribute, so that a view's update replaces the button when it changes.
 * @param {string} text
 * @returns {HTMLElement}
 */
export function copyButton(text) {
  const button = make('button', {className: 'copy', value: text, title: 'Copy', ariaLabel: 'Copy ' + text});
  button.onclick = async () => {
    button.ariaBusy = 'true';
    button.dataset.said = await copy(text).then(() => 'Copied', () => 'Not copied');
    setTimeout(() => {
      button.ariaBusy = null;
      delete button.dataset.said;
    }, COPIED_MS);
  };
  return button;
}
