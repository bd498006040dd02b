// Searches the circuit of a model with ABC, and has Quint's evaluator repeat every run that ABC finds.
import {spawnSync} from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

import {FALSE, aiger, all, inputCount, not} from './circuit.mjs';
import {inductive, latched, unrolled} from './machine.mjs';
import {quintText} from './quint.mjs';
import {constant, keyOf} from './values.mjs';

function abc(folder, commands) {
  const done = spawnSync('berkeley-abc', ['-c', `read goal.aig; ${commands}`], {cwd: folder, encoding: 'utf8'});
  if (done.error) throw new Error(`berkeley-abc: ${done.error.message}; \`scripts/setup.sh model\` installs it`);
  return done.stdout + done.stderr;
}

// The inputs of each cycle that make `goal` true in the last, or null if there are none.
// ABC's SAT solver Glucose is the faster one to refute a goal, but ABC does not tell the inputs that it finds.
function solve(goal, isSequential, folder) {
  if (goal === FALSE) return null;
  const answer = path.join(folder, 'inputs.txt');
  fs.rmSync(answer, {force: true});
  fs.writeFileSync(path.join(folder, 'goal.aig'), aiger(goal));
  if (!isSequential && /^UNSATISFIABLE/m.test(abc(folder, '&get; &glucose'))) return null;
  const output = abc(folder, `${isSequential ? 'dc2; pdr -nc' : 'dsat'}; write_cex -a inputs.txt`);
  if (isSequential && /^Property proved/m.test(output)) return null;
  if (!fs.existsSync(answer)) throw new Error(`berkeley-abc gave no verdict:\n${output}`);
  const cycles = fs.readFileSync(answer, 'utf8').replace(/#.*/g, '').split('\n').filter(line => line !== '');
  return cycles.slice(isSequential ? 1 : 0).map(line => [...line].map(digit => digit === '1'));
}

const callText = ({name, args}) => (args.length > 0 ? `${name}(${args.map(quintText).join(', ')})` : name);

// Quint must agree with the circuit on whether each action is enabled, on the state after it, and on the formulas.
function repeat(model, frames, names) {
  const variables = model.declarations.filter(({kind}) => kind === 'var').map(({name}) => name);
  for (const frame of frames) {
    const differ = what => new Error(`${model.locate()}: Quint and the circuit differ in ${what} for ${callText(frame)}`);
    if (model.take(frame.name, frame.args) !== frame.isEnabled) throw differ('the guard');
    if (!frame.isEnabled) continue;
    if (keyOf(constant(Object.fromEntries(variables.map(name => [name, model.evaluate(name)])))) !== frame.state)
      throw differ('the state');
    for (const [i, name] of names.entries()) if (model.evaluate(name) !== frame.formulas[i]) throw differ(name);
  }
}

// Adds the run to the copy of the model, as a test for `quint test`.
function save(model, frames, title, expected) {
  const steps = frames.map((frame, i) => (i === 0 ? callText(frame) : `\n    .then(${callText(frame)})`)).join('');
  const text = fs.readFileSync(model.file, 'utf8');
  fs.writeFileSync(model.file, text.replace(/}\s*$/, () => `\n  run ${title}Test = ${steps}\n    .expect(${expected})\n}\n`));
}

// Random steps from the end of each run that ABC finds. Those from the start seldom reach the states that matter.
const STEPS_AFTER_RUN = 40;

export class Search {
  #seed = 1;

  // `names` are the formulas that the other methods ask about.
  constructor(model, method, names) {
    Object.assign(this, {model, names, isSequential: method !== 'unrolling', folder: path.dirname(model.file)});
    this.machine = (this.isSequential ? latched : unrolled)(model, names);
  }

  // Pseudorandom inputs for so many cycles. `share` percent of them are true.
  #randomInputs(cycles, share) {
    const count = inputCount();
    const chance = () => (this.#seed = this.#seed * 48271 % 2147483647) % 100 < share;
    return Array.from({length: cycles}, () => Array.from({length: count}, chance));
  }

  // The frames of a run that ends where `wanted` holds, or null if no reachable state has that.
  #find(wanted) {
    for (const goal of this.machine.goals(wanted)) {
      const inputs = solve(goal.bit, this.isSequential, this.folder);
      if (inputs === null) continue;
      if (this.isSequential)
        repeat(this.model, this.machine.frames([...inputs.slice(0, -1), ...this.#randomInputs(STEPS_AFTER_RUN, 50)]), this.names);
      const frames = this.machine.frames(inputs).slice(0, goal.frames);
      repeat(this.model, frames, this.names);
      return frames.filter(frame => frame.isEnabled);
    }
    return null;
  }

  // The number of steps of a run to a state in which the formula is true, or null.
  reach(name) {
    const frames = this.#find(formulas => formulas[this.names.indexOf(name)]);
    if (frames === null) return null;
    if (!this.model.evaluate(name)) throw new Error(`${this.model.locate()}: ABC's run does not reach ${name}`);
    save(this.model, frames, name, name);
    return frames.length - 1;
  }

  // {name, steps} of a run to a state in which one of the formulas is false, or null.
  violate(names) {
    const frames = this.#find(formulas => not(all(names.map(name => formulas[this.names.indexOf(name)]))));
    if (frames === null) return null;
    const name = names.find(candidate => !this.model.evaluate(candidate));
    if (name === undefined) throw new Error(`${this.model.locate()}: ABC's run violates none of ${names}`);
    save(this.model, frames, name, `not(${name})`);
    return {name, steps: frames.length - 1};
  }

  // Compares Quint and the circuit on pseudorandom inputs, which also reach disabled actions. Returns the number of steps.
  // An unrolled run goes far only if the nodes receive most messages, so there most inputs are true.
  compare() {
    const [runs, cycles, share] = this.isSequential ? [1, 150, 50] : [8, 1, 90];
    let steps = 0;
    for (let run = 0; run < runs; run++) {
      const frames = this.machine.frames(this.#randomInputs(cycles, share));
      repeat(this.model, frames, this.names);
      steps += frames.length;
    }
    return steps;
  }
}

// Null if the formulas hold at the start, and after each step from any state in which they all hold. Otherwise, why not.
export function refuteInduction(model, names) {
  const machine = inductive(model, names);
  for (const goal of machine.goals) {
    const inputs = solve(goal, false, path.dirname(model.file));
    if (inputs === null) continue;
    const {frame, before} = machine.explain(inputs);
    return `${names.filter((_, i) => !frame.formulas[i]).join(', ')}: false after ${callText(frame)}` +
      (before ? ` from this state, which may be unreachable: ${quintText(before)}` : '');
  }
  return null;
}
