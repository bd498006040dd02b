// Calls the exports of probe.c, with counted instructions (../cost.py), and checks that the work was charged.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Machine } from '../run_kernel.mjs';

const [ROLLUP_BYTES, SENDER_BYTES, STACK_BYTES] = [64, 22, 65536];
const UNTOUCHED = 0xa5;
// The probe also decodes the call, which wallets.h does not charge.
const DECODING_PER_BYTE = 30;

export class Probe {
  constructor(path) {
    const machine = new Machine(readFileSync(path), Buffer.alloc(20));
    this.exports = new WebAssembly.Instance(machine.module, { smart_rollup_core: machine.imports() }).exports;
    this.memory = Buffer.from(this.exports.memory.buffer);
  }

  // Returns the sender, or "refused".
  verify(rollup, transaction) {
    const at = this.exports.exchange();
    this.memory.fill(UNTOUCHED, 0, STACK_BYTES);
    this.memory.write(rollup + '\0', at);
    this.memory.set(transaction, at + ROLLUP_BYTES + SENDER_BYTES);
    const work = this.exports.work();
    this.exports.instructions.value = 0n;
    const isValid = this.exports.verify(transaction.length);
    this.instructions = Number(this.exports.instructions.value);
    this.stack = STACK_BYTES - this.memory.findIndex((byte) => byte !== UNTOUCHED);
    this.charged = Number(this.exports.work() - work);
    assert(this.instructions <= this.charged + DECODING_PER_BYTE * transaction.length,
      `${this.instructions} instructions, but ${this.charged} charged: ${transaction.toString('hex')}`);
    this.sender = this.memory.toString('hex', at + ROLLUP_BYTES, at + ROLLUP_BYTES + SENDER_BYTES);
    return isValid ? this.sender : 'refused';
  }
}
