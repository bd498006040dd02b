/* The API, as /openapi.json describes it: each request with its parameters, a line for the shell, and its answer. */

import {NO_ANSWER} from './problems.js';
import {make} from './text.js';

const SHOWN = 20000;               // characters of an answer

/* Values to begin with, from the network itself: its newest pre-block with transactions, and one of them. */
async function examples() {
  const get = async path => (await (await fetch(path)).json()).items ?? [];
  const block = (await get('v1/preblocks?limit=50')).find(({transactions}) => transactions);
  if (!block) return {};
  const [transaction] = await get(`v1/preblocks/${block.index}/transactions?limit=1`);
  return {preblock: block.index, hash: transaction?.hash, id: transaction?.hash, path: '/index', table: 'balance',
    block: 'head', part: '0'.repeat(112)};
}

function addressOf(path, fields) {
  const query = new URLSearchParams();
  for (const {name, value, dataset} of fields) {
    if (dataset.in === 'path') path = path.replace(`{${name}}`, encodeURIComponent(value.trim()));
    else if (value.trim()) query.set(name, value.trim());
  }
  return new URL(path.slice(1) + (query.size ? '?' + query : ''), document.baseURI).href;
}
/* For a shell: in single quotes nothing has a meaning but the quote. */
const quoted = text => `'${text.replaceAll("'", "'\\''")}'`;

/* What there is of a stream is shown while it goes on. */
async function show(response, output) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  const type = response.headers.get('content-type'), isStream = type.startsWith('text/event-stream');
  let text = '';
  for (let part; text.length < SHOWN && !(part = await reader.read()).done;) {
    text += part.value;
    if (isStream) output.textContent = text;
  }
  reader.cancel();
  if (type === 'application/json' && text.length < SHOWN) text = JSON.stringify(JSON.parse(text), null, 2);
  output.textContent = text.length < SHOWN ? text : text.slice(0, SHOWN) + '\n…';
}

function fieldOf({name, in: where, required, description, schema}, values) {
  const field = make('input', {
    name, value: required ? values[name] ?? '' : '', required, title: description, spellcheck: false, autocomplete: 'off',
    className: schema.type === 'string' && (required || name === 'account') ? 'long' : '',
  });
  field.dataset.in = where;
  return field;
}

/* What stands in backquotes is a name. */
const withNames = text => text.split('`').map((part, i) => i % 2 ? make('span', {className: 'mono', textContent: part}) : part);

/* One request of the description. */
function describe(path, method, {summary, parameters, requestBody}, values) {
  const fields = parameters.map(parameter => fieldOf(parameter, values));
  const example = requestBody?.content['application/json'] ? '[]' : 'hello';
  const body = requestBody && make('input', {name: 'body', value: example, autocomplete: 'off', required: true});
  const form = make('form', {}, ...[...fields, ...(body ? [body] : [])].map(field => make('label', {}, field.name, field)),
    make('button', {textContent: 'Try', className: 'blue'}));
  const line = make('code'), output = make('pre', {tabIndex: 0});
  let asked = null;                // the last question, for the next one to end it
  form.oninput = () => {
    line.textContent = `curl -sN ${body ? `--data-binary ${quoted(body.value)} ` : ''}${quoted(addressOf(path, fields))}`;
  };
  form.onsubmit = async event => {
    event.preventDefault();
    asked?.abort();
    const mine = asked = new AbortController();
    output.textContent = 'Asking';
    try {
      await show(await fetch(addressOf(path, fields), {method, body: body?.value, signal: mine.signal}), output);
    } catch {
      if (asked === mine) output.textContent = NO_ANSWER;
    }
  };
  form.oninput();
  return make('section', {}, make('div', {}, make('h2', {textContent: `${method} ${path}`}),
    make('p', {className: 'soft'}, ...withNames(summary))), make('div', {}, form, line, output));
}

function tell(className, ...words) {
  const about = document.getElementById('about');
  about.replaceChildren(...words);
  about.className = className;
}
async function begin() {
  const {info, paths} = await (await fetch('openapi.json')).json(), values = await examples();
  const sections = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => describe(path, method.toUpperCase(), operation, values)));
  tell('soft', `${info.title} ${info.version}. For generators of clients: `,
    make('a', {href: 'openapi.json', textContent: 'openapi.json'}), '.');
  document.querySelector('main').append(...sections);
}
const retry = () => begin().catch(() => {
  tell('look', `${NO_ANSWER} This page keeps trying.`);
  setTimeout(retry, 3000);
});
retry();
