// Compares what the C code decided in a run of the simulator with what the model's definitions give.
import {spawnSync} from 'node:child_process';
import path from 'node:path';

import {Model, copyModel, quintText} from './quint.mjs';
import {constant, keyOf} from './values.mjs';

// The lines of the trace (tests/sim/itf.h). A mutated program may fail, and then end within a line.
export function record(build, entry, mutation = 'none') {
  const [program, ...args] = entry.run.split(/\s+/);
  const done = spawnSync(path.join(build, 'tests/sim', program), args,
    {env: {...process.env, SIM_MUTATION: mutation, SIM_SEEDS: ''}, encoding: 'utf8', maxBuffer: 2 ** 29});
  if (done.error) throw new Error(`${program}: ${done.error.message}`);
  if (mutation === 'none' ? done.status !== 0 : done.status === 2) throw new Error(`${entry.run} failed: ${done.stderr}`);
  const lines = done.stdout.split('\n').slice(0, -1).filter(line => line.startsWith('{'));
  return [...new Set(lines)].slice(0, Number(entry.lines));
}

export function modelFor(folder, entry, lines) {
  if (lines.length === 0) throw new Error(`${entry.run} printed no trace`);
  const {name, result} = JSON.parse(lines[0]);
  const values = name === 'parameters' ? Object.entries(result).map(([key, value]) => [key, quintText(value)]) : [];
  copyModel(folder, [], Object.fromEntries(values));
  return new Model(folder, entry.model);
}

function describe(expected, found) {
  const same = (a, b) => keyOf(constant(a)) === keyOf(constant(b));
  if (same(expected, found)) return null;
  const field = constant(found).kind === 'record' && Object.keys(found).find(name => !same(expected[name], found[name]));
  if (field) return `${field}: ${describe(expected[field], found[field])}`;
  return `the model gives ${quintText(expected)}, the code ${quintText(found)}`;
}

// {counts} of the calls by name, and the first {difference} if there is one. An action leaves its value in `result`.
export function compare(model, lines) {
  const counts = {};
  if (model.declarations.some(({name}) => name === 'init')) model.take('init', []);
  for (const [i, line] of lines.entries()) {
    const {name, args, result} = JSON.parse(line);
    if (name === 'parameters') continue;
    const isAction = model.definition(name).qualifier === 'action';
    if (isAction) model.take(name, args);
    const difference = describe(isAction ? model.evaluate('result') : model.evaluate(name, args), result);
    if (difference !== null) return {counts, difference: `line ${i + 1}, ${name}: ${difference}`};
    counts[name] = (counts[name] ?? 0) + 1;
  }
  return {counts};
}
