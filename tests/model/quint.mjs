// Quint's own parser, type checker and evaluator, as a library.
import fs from 'node:fs';
import {createRequire} from 'node:module';
import path from 'node:path';
import {fileURLToPath} from 'node:url';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const require = createRequire(path.join(ROOT, 'build/model-tools/'));
const library = name => require(`@informalsystems/quint/dist/src/${name}`);

// Copies model/ into `folder`. Each edit is {file, from, to}, and `from` must occur once. `values` replace those of `pure val`s.
export function copyModel(folder, edits, values) {
  const files = fs.readdirSync(path.join(ROOT, 'model')).filter(name => name.endsWith('.qnt'));
  const texts = new Map(files.map(name => [name, fs.readFileSync(path.join(ROOT, 'model', name), 'utf8')]));
  for (const {file, from, to} of edits) {
    const pieces = texts.get(file)?.split(from) ?? [''];
    if (pieces.length !== 2) throw new Error(`model/${file}: expected '${from}' once, found it ${pieces.length - 1} times`);
    texts.set(file, pieces.join(to));
  }
  for (const [name, value] of Object.entries(values)) {
    const line = new RegExp(`^( *pure val ${name} = ).*$`, 'm');
    const found = files.filter(file => line.test(texts.get(file)));
    if (found.length === 0) throw new Error(`model/: expected a line 'pure val ${name} = ...'`);
    for (const file of found) texts.set(file, texts.get(file).replace(line, `$1${value}`));
  }
  fs.rmSync(folder, {recursive: true, force: true});
  fs.mkdirSync(folder, {recursive: true});
  for (const [name, text] of texts) fs.writeFileSync(path.join(folder, name), text);
}

// Between plain values (values.mjs) and Quint's expressions.
function toExpr(plain, nextId) {
  const app = (opcode, args) => ({id: nextId(), kind: 'app', opcode, args: args.map(arg => toExpr(arg, nextId))});
  if (typeof plain === 'boolean') return {id: nextId(), kind: 'bool', value: plain};
  if (typeof plain === 'string') return {id: nextId(), kind: 'str', value: plain};
  if (typeof plain === 'number' || '#bigint' in plain) return {id: nextId(), kind: 'int', value: BigInt(plain['#bigint'] ?? plain)};
  if (Array.isArray(plain)) return app('List', plain);
  if ('#tup' in plain) return app('Tup', plain['#tup']);
  if ('#set' in plain) return app('Set', plain['#set']);
  if ('#map' in plain) return app('Map', plain['#map'].map(pair => ({'#tup': pair})));
  return app('Rec', Object.entries(plain).flat());
}

function toPlain(expr) {
  if (expr.kind !== 'app') return expr.kind === 'int' ? Number(expr.value) : expr.value;
  const args = expr.args.map(toPlain);
  if (expr.opcode === 'List') return args;
  if (expr.opcode === 'Tup') return {'#tup': args};
  if (expr.opcode === 'Set') return {'#set': args};
  if (expr.opcode === 'Map') return {'#map': args.map(pair => pair['#tup'])};
  return Object.fromEntries(args.flatMap((name, i) => (i % 2 === 0 ? [[name, args[i + 1]]] : [])));
}

export function quintText(plain) {
  const list = (values, text = quintText) => values.map(value => text(value)).join(', ');
  if (typeof plain !== 'object') return JSON.stringify(plain);
  if (Array.isArray(plain)) return `[${list(plain)}]`;
  if ('#tup' in plain) return `(${list(plain['#tup'])})`;
  if ('#set' in plain) return `Set(${list(plain['#set'])})`;
  if ('#map' in plain) return `Map(${list(plain['#map'], pair => pair.map(quintText).join(' -> '))})`;
  return `{ ${list(Object.entries(plain), ([name, value]) => `${name}: ${quintText(value)}`)} }`;
}

export class Model {
  #ids = library('idGenerator').newIdGenerator();
  #evaluator;

  constructor(folder, name) {
    this.file = path.join(folder, `${name}.qnt`);
    const main = library('parsing/sourceResolver').fileSourceResolver().lookupPath(folder, `${name}.qnt`);
    Object.assign(this, library('parsing/quintParserFrontend').parse(this.#ids, this.file, main, fs.readFileSync(this.file, 'utf8')));
    this.#refuse(this.errors);
    this.declarations = this.modules.find(module => module.name === name).declarations;
    this.#evaluator = new (library('runtime/impl/evaluator').Evaluator)(
      this.table, library('runtime/trace').noExecutionListener, library('rng').newRng(1n));
  }

  #refuse(errors) {
    if (errors.length > 0) throw new Error(errors.map(error => `${this.locate(error.reference)}: ${error.message}`).join('\n'));
  }

  checkTypes() {
    this.#refuse(library('quintAnalyzer').analyzeModules(this.table, this.modules)[0]);
  }

  locate(id) {
    const place = this.sourceMap.get(id);
    return place ? `${path.relative(ROOT, place.source)}:${place.start.line + 1}` : path.relative(ROOT, this.file);
  }

  definition(name) {
    const found = this.declarations.find(declaration => declaration.name === name);
    if (!found) throw new Error(`${this.locate()}: expected a definition of ${name}`);
    return found;
  }

  // The plain value of a definition or a variable, for plain arguments.
  evaluate(name, args = []) {
    const id = this.#ids.nextId();
    this.table.set(id, this.definition(name));
    const result = this.#evaluator.evaluate(args.length === 0 ? {id, kind: 'name', name}
      : {id, kind: 'app', opcode: name, args: args.map(arg => toExpr(arg, () => this.#ids.nextId()))});
    if (result.isLeft()) this.#refuse([result.value]);
    for (let used = id, last = this.#ids.nextId(); used < last; used++) this.#evaluator.builder.memo.delete(used);
    return toPlain(result.value);
  }

  // Takes an action. Returns false, and keeps the state, if it is not enabled.
  take(name, args) {
    const isEnabled = this.evaluate(name, args);
    if (isEnabled) this.#evaluator.shift();
    return isEnabled;
  }
}
