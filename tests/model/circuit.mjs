// The and-inverter graph that is being built. A bit is twice a node's number, plus 1 if it is negated.
export const FALSE = 0;
export const TRUE = 1;

let nodes, gates;

export function reset() {
  nodes = [{kind: 'false'}];
  gates = new Map();
}
reset();

const add = node => 2 * (nodes.push(node) - 1);
export const input = () => add({kind: 'input'});

// A latch starts at FALSE, and has the value of `next` in the following step.
export const latch = () => add({kind: 'latch'});
export function connect(bit, next) {
  nodes[bit >> 1].next = next;
}

export const isConstant = bit => bit <= TRUE;
export const not = bit => bit ^ 1;

export function and(a, b) {
  if (a > b) [a, b] = [b, a];
  if (a === FALSE || a === not(b)) return FALSE;
  if (a === TRUE || a === b) return b;
  const key = a * 2 ** 26 + b;
  if (b >= 2 ** 26) throw new Error('the circuit has more than 2^25 gates');
  if (!gates.has(key)) gates.set(key, add({kind: 'and', a, b}));
  return gates.get(key);
}

export const or = (a, b) => not(and(not(a), not(b)));
export const all = bits => bits.reduce(and, TRUE);
export const any = bits => bits.reduce(or, FALSE);

export function ite(condition, a, b) {
  if (a === b) return a;
  if (a === TRUE || b === TRUE) return or(a === TRUE ? condition : not(condition), a === TRUE ? b : a);
  return or(and(condition, a), and(not(condition), b));
}

export const iff = (a, b) => ite(a, b, not(b));

const numbersOf = kind => [...nodes.keys()].filter(i => nodes[i].kind === kind);
export const inputCount = () => numbersOf('input').length;

// For each step, whose inputs are a list of booleans, a function that tells the value of a bit.
export function* simulate(steps) {
  let before = () => false;
  for (const inputs of steps) {
    const values = new Uint8Array(nodes.length);
    const read = bit => (values[bit >> 1] ^ (bit & 1)) === 1;
    let used = 0;
    nodes.forEach((node, i) => {
      if (node.kind === 'input') values[i] = inputs[used++];
      if (node.kind === 'latch') values[i] = before(node.next);
      if (node.kind === 'and') values[i] = read(node.a) && read(node.b);
    });
    yield read;
    before = read;
  }
}

// The circuit with one output, in the binary AIGER format.
export function aiger(output) {
  const [inputs, latches, ands] = ['input', 'latch', 'and'].map(numbersOf);
  const renumbered = new Int32Array(nodes.length);
  [...inputs, ...latches, ...ands].forEach((node, i) => (renumbered[node] = 2 * (i + 1)));
  const literal = bit => renumbered[bit >> 1] + (bit & 1);
  const lines = [`aig ${nodes.length - 1} ${inputs.length} ${latches.length} 1 ${ands.length}`,
    ...latches.map(i => literal(nodes[i].next)), literal(output), ''];
  const bytes = [];
  for (const i of ands) {
    const [low, high] = [literal(nodes[i].a), literal(nodes[i].b)].sort((a, b) => a - b);
    for (let delta of [renumbered[i] - high, high - low]) {
      for (; delta >= 128; delta >>= 7) bytes.push(delta % 128 + 128);
      bytes.push(delta);
    }
  }
  return Buffer.concat([Buffer.from(lines.join('\n')), Buffer.from(bytes)]);
}
