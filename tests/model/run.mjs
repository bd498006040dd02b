#!/usr/bin/env node
// Checks the model, its wrong variants, and traces of the simulator (model/README.md).
import fs from 'node:fs';
import path from 'node:path';
import {parseArgs} from 'node:util';

import {Model, ROOT, copyModel} from './quint.mjs';
import {Search, refuteInduction} from './search.mjs';
import * as traces from './traces.mjs';

const USAGE = 'usage: run.mjs [--large] [--only WORDS] [--build DIR]';

// The sections of an INI file by name. An indented line continues a value.
function readTable(file) {
  const table = new Map();
  let section, key;
  for (const [i, line] of fs.readFileSync(path.join(ROOT, file), 'utf8').split('\n').entries()) {
    const [title, pair] = [line.match(/^\[(.+)\]$/), line.match(/^(\w[\w ]*?) = (.*)$/)];
    if (line === '' || line.startsWith('#')) continue;
    if (title && !table.has(title[1])) table.set(title[1], section = {});
    else if (pair && section) section[key = pair[1]] = pair[2];
    else if (line.startsWith(' ') && section?.[key]) section[key] += `\n${line}`;
    else throw new Error(`${file}:${i + 1}: expected a new [section], 'key = value' or an indented line`);
  }
  return table;
}

const words = text => text.split(/\s+/);
const listOf = text => (text ?? '').split(';').map(item => item.trim()).filter(item => item !== '');
const folderOf = (kind, name) => path.join(ROOT, 'build/model', `${kind}-${name.replace(/\W+/g, '-')}`);

// `bounds` are values in addition to those in `set`.
function load(folder, check, bounds, variant = {}) {
  const edits = ['', ' 2'].filter(suffix => variant[`file${suffix}`])
    .map(suffix => ({file: variant[`file${suffix}`], from: variant[`from${suffix}`], to: variant[`to${suffix}`]}));
  const values = [...listOf(check.set), ...listOf(bounds)].map(item => item.split(' = '));
  copyModel(folder, edits, Object.fromEntries(values));
  return new Model(folder, check.model);
}

// ---- Each of these returns what it found, or throws ----

function prove(name, check, isLarge) {
  const model = load(folderOf('check', name), check, isLarge ? check.large : '');
  const names = words(check.holds);
  model.checkTypes();
  const search = new Search(model, check.search, names);
  const found = check.search === 'induction' ? null : search.violate(names);
  if (found !== null) throw new Error(`${found.name} is false after ${found.steps} steps: see the end of ${model.locate()}`);
  const compared = search.compare();
  const reason = check.search === 'induction' ? refuteInduction(model, names) : null;
  if (reason !== null) throw new Error(reason);
  return `${names.join(', ')}; Quint agrees with the circuit in ${compared} random steps`;
}

function reach(name, check) {
  const names = words(check.reaches);
  const search = new Search(load(folderOf('reach', name), check, check.small), check.search, names);
  return names.map(formula => {
    const steps = search.reach(formula);
    if (steps === null) throw new Error(`no run reaches ${formula}`);
    return `${formula} in ${steps} steps`;
  }).join(', ');
}

function refute(name, variant, checks) {
  const check = checks.get(variant.check);
  if (!check || !words(check.holds).includes(variant.fails))
    throw new Error(`expected a section [${variant.check}] of model/checks.ini in which ${variant.fails} holds`);
  const model = load(folderOf('variant', name), check, check.small, variant);
  const found = new Search(model, check.search, [variant.fails]).violate([variant.fails]);
  if (found === null) throw new Error(`${variant.fails} holds, but this variant must violate it`);
  const isInductive = variant.induction && refuteInduction(model, words(check.holds)) === null;
  if (isInductive) throw new Error(`${variant.fails} is violated, but the induction proves it`);
  return `violates ${found.name} in ${found.steps} steps${variant.induction ? ', and the induction fails' : ''}`;
}

// A property that no variant violates might be true of any model.
function coverProperties(checks, variants) {
  const properties = new Set([...checks.values()].flatMap(check => words(check.holds)).filter(name => !/lemmas$/i.test(name)));
  const missing = [...properties].find(name => ![...variants.values()].some(variant => variant.fails === name));
  if (missing) throw new Error(`model/variants.ini has no variant that violates ${missing}`);
  return `each of ${properties.size} properties has a variant`;
}

function coverSpecification(variants) {
  const page = fs.readFileSync(path.join(ROOT, 'docs/spec/ordering.md'), 'utf8');
  const entries = (page.split('### Variants that fork')[1] ?? '').split('\n#')[0].split('\n- ').slice(1).map(e => words(e).join(' '));
  const quotes = [...variants.values()].flatMap(variant => variant.spec ?? []);
  const stray = quotes.find(quote => !entries.some(entry => entry.includes(quote)));
  if (stray) throw new Error(`the specification lists no variant with the words '${stray}'`);
  const missing = entries.find(entry => !quotes.some(quote => entry.includes(quote)));
  if (missing) throw new Error(`model/variants.ini has no variant for: ${missing}`);
  return `${entries.length} entries have ${quotes.length} variants`;
}

function* traceJobs(name, entry, build) {
  let model;
  const compare = mutation => {
    const lines = traces.record(build, entry, mutation);
    model ??= traces.modelFor(folderOf('trace', name), entry, lines);
    return traces.compare(model, lines);
  };
  yield [`trace: ${name}`, () => {
    const {counts, difference} = compare();
    if (difference) throw new Error(`${entry.run}: ${difference}`);
    const missing = words(entry.calls).find(call => !counts[call]);
    if (missing) throw new Error(`${entry.run}: expected a call of ${missing}`);
    return Object.entries(counts).map(([call, count]) => `${count} ${call}`).join(', ');
  }];
  for (const mutation of listOf(entry.mutations)) {
    yield [`trace: ${name}, with the mutation '${mutation}'`, () => {
      const {difference} = compare(mutation);
      if (!difference) throw new Error('the model agrees with the mutated code');
      return difference.slice(0, 160);
    }];
  }
}

function* jobs(options) {
  const [checks, variants] = ['model/checks.ini', 'model/variants.ini'].map(readTable);
  for (const [name, check] of checks) {
    yield [`holds: ${name}`, () => prove(name, check, options.large)];
    yield [`reachable: ${name}`, () => reach(name, check)];
  }
  yield ['variants of the specification', () => coverSpecification(variants)];
  yield ['variants of the properties', () => coverProperties(checks, variants)];
  for (const [name, variant] of variants) yield [`variant of ${variant.check}: ${name}`, () => refute(name, variant, checks)];
  for (const [name, entry] of readTable('model/traces.ini')) yield* traceJobs(name, entry, options.build);
}

function main() {
  const {values: options} = parseArgs({options: {large: {type: 'boolean'}, only: {type: 'string'}, build: {type: 'string'}}});
  options.build ??= path.join(ROOT, 'build/release');
  const chosen = [...jobs(options)].filter(([title]) => title.includes(options.only ?? ''));
  if (chosen.length === 0) throw new Error(`--only: no check has '${options.only}' in its title`);
  let failed = 0;
  for (const [title, job] of chosen) {
    const start = Date.now();
    let verdict = 'ok', text;
    try {
      text = job();
    } catch (error) {
      [verdict, text] = ['FAIL', error.message];
      failed++;
    }
    console.log(`${verdict.padEnd(4)} ${((Date.now() - start) / 1000).toFixed(1).padStart(5)} s  ${title}: ${text}`);
  }
  console.log(`${chosen.length - failed} passed, ${failed} failed`);
  return failed > 0 ? 1 : 0;
}

try {
  process.exitCode = main();
} catch (error) {
  console.error(`model: ${error.message}\n${USAGE}`);
  process.exitCode = 2;
}
