// The state machine of a model as a circuit. `names` are formulas about its state. The forms `unrolled` and `latched` have
//
//   goals(wanted)    a list of {bit, frames}. Some bit can become true exactly if wanted(formulas) is in a reachable state.
//   frames(inputs)   what happens for the inputs of each cycle: a list of {name, args, isEnabled, state, formulas}
import {FALSE, TRUE, all, and, any, connect, input, isConstant, latch, not, or, reset, simulate} from './circuit.mjs';
import {Translator} from './translate.mjs';
import {atom, bitOf, bool, keyOf, mapParts, merge, plainOf, set} from './values.mjs';

// Far more than any model here needs.
const STEPS_MAX = 64;

const translate = (model, state, name) => new Translator(model, state).action(model.definition(name).expr);

function formulaBits(model, state, names) {
  const translator = new Translator(model, state);
  return names.map(name => translator.value(model.definition(name).expr).bit);
}

function frameOf(action, read, formulas) {
  const {name, args} = action.calls.find(({bit}) => read(bit)) ?? {name: 'init', args: []};
  const isEnabled = read(action.enabled);
  return {name, args: args.map(arg => plainOf(arg, read)), isEnabled, state: isEnabled && keyOf(action.next, read), formulas};
}

// For a model whose runs all end within a fixed number of steps: one copy of `step` for each, and no latches.
// The circuit grows as the goals are asked for.
export function unrolled(model, names) {
  const actions = [];
  reset();

  function actionAt(i) {
    if (i === STEPS_MAX) throw new Error(`${model.locate()}: expected every run to end within ${STEPS_MAX} steps`);
    if (i < actions.length) return actions[i];
    const action = translate(model, actions.at(-1)?.next, i === 0 ? 'init' : 'step');
    if (action.enabled !== FALSE) actions.push({...action, formulas: formulaBits(model, action.next, names)});
    return actions[i];
  }

  return {
    *goals(wanted) {
      for (let i = 0, before = TRUE; actionAt(i); i++) {
        const reached = and(before, actions[i].enabled);
        before = and(reached, not(wanted(actions[i].formulas)));
        yield {bit: and(reached, wanted(actions[i].formulas)), frames: i + 1};
      }
    },
    frames(inputs) {
      const [read] = simulate(inputs);
      const frames = actions.map(action => frameOf(action, read, action.formulas.map(read)));
      return frames.slice(0, frames.findIndex(frame => !frame.isEnabled) + 1 || frames.length);
    },
  };
}

// A state of fresh bits that can hold all values of `shape`. `stores` has [bit, function from a state to that bit's value].
// The bits encode a value unless `isIllegal`.
function allocate(shape, fresh) {
  const [stores, illegal] = [[], []];
  const store = bitIn => stores[stores.push([fresh(), bitIn]) - 1][0];

  function visit(value, part) {
    if (value.parts) return mapParts(value, (inner, key) => visit(inner, state => part(state).parts.get(key)));
    if (value.kind === 'bool') return isConstant(value.bit) ? value : bool(store(state => part(state).bit));
    if (value.kind === 'set')
      return set([...value.bits].map(([key, bit]) => [key, isConstant(bit) ? bit : store(state => bitOf(part(state), key))]));
    // One bit for each "at least". ABC compares rounds much faster in this form than as binary numbers.
    const plains = [...value.bits.keys()].sort((a, b) => (a < b ? -1 : 1));
    const atLeast = plains.map((_, i) => (i === 0 ? TRUE : store(state => any(plains.slice(i).map(p => bitOf(part(state), p))))));
    illegal.push(...atLeast.slice(1).map((bit, i) => and(bit, not(atLeast[i]))));
    return atom(plains.map((plain, i) => [plain, and(atLeast[i], not(atLeast[i + 1] ?? FALSE))]));
  }

  return {state: visit(shape, state => state), stores, isIllegal: any(illegal)};
}

// Equal for two values that need the same bits.
function outline(value) {
  const mark = bit => (isConstant(bit) ? bit : '?');
  if (value.parts) return `(${[...value.parts].map(([key, part]) => `${key}:${outline(part)}`).sort()})`;
  return value.bits ? `{${[...value.bits].map(([key, bit]) => `${key}:${mark(bit)}`).sort()}}` : mark(value.bit);
}

// Widens the state until it can hold the result of `init`, and of every step from itself.
function transitions(model, fresh) {
  let shape = translate(model, null, 'init').next;
  for (let i = 0; i < STEPS_MAX; i++) {
    reset();
    const allocated = allocate(shape, fresh);
    const [init, step] = ['init', 'step'].map(name => translate(model, allocated.state, name));
    shape = merge(input(), merge(input(), allocated.state, step.next), init.next);
    if (outline(shape) === outline(allocated.state)) return {...allocated, init, step};
  }
  throw new Error(`${model.locate()}: expected finitely many states, but a variable still grows after ${STEPS_MAX} steps`);
}

// The state is in latches. The first cycle runs `init`, and a disabled step changes nothing.
export function latched(model, names) {
  const {state, stores, init, step} = transitions(model, latch);
  const started = latch();
  const next = merge(started, merge(step.enabled, step.next, state), init.next);
  const formulas = formulaBits(model, state, names);
  for (const [bit, bitIn] of stores) connect(bit, bitIn(next));
  connect(started, or(started, init.enabled));

  return {
    goals: wanted => [{bit: and(started, wanted(formulas)), frames: Infinity}],
    frames(inputs) {
      const reads = [...simulate(inputs)];
      return reads.slice(0, -1).map((read, at) => frameOf(read(started) ? step : init, read, formulas.map(reads[at + 1])));
    },
  };
}

// One step from any state. Each goal says that `init`, or one action from a state that satisfies the formulas, violates one.
export function inductive(model, names) {
  const {state, isIllegal, init, step} = transitions(model, input);
  const [before, first, after] = [state, init.next, step.next].map(value => formulaBits(model, value, names));
  const badInit = and(init.enabled, not(all(first)));
  const badStep = all([not(isIllegal), ...before, step.enabled, not(all(after))]);
  const others = not(any(step.calls.map(call => call.bit)));

  return {
    goals: [badInit, ...[...step.calls.map(call => call.bit), others].map(bit => and(bit, badStep))],
    explain(inputs) {
      const [read] = simulate(inputs);
      return read(badInit) ? {frame: frameOf(init, read, first.map(read))}
        : {frame: frameOf(step, read, after.map(read)), before: plainOf(state, read)};
    },
  };
}
