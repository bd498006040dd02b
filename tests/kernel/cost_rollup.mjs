// A rollup with a committee of one, around a kernel that counts its instructions (cost.py).
import { createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { Machine } from './run_kernel.mjs';

export const join = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
export const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
export const little = (n, width) => Buffer.from(times(width, (i) => Math.floor(n / 256 ** i) % 256));
const big = (n, width) => little(n, width).reverse();
const uleb = (n) => (n < 128 ? [n] : [(n & 127) | 128, ...uleb(n >> 7)]);
const zeros = (count) => Buffer.alloc(count);

export const [REVEAL, DAL] = [1, 2];
export const [LOG, OWN] = [1, 3];
const ADDRESS = Buffer.alloc(20, 7);
const BRIDGE = Buffer.alloc(20, 8);
const SLOT_PAGE_BYTES = 4096;
const SLOT_BYTES = 96 * SLOT_PAGE_BYTES;
const PKCS8_ED25519 = Buffer.from('302e020100300506032b657004220420', 'hex');
const SECRET = createPrivateKey({ key: join(PKCS8_ED25519, zeros(32)), format: 'der', type: 'pkcs8' });
const KEY = createPublicKey(SECRET).export({ format: 'der', type: 'spki' }).subarray(-32);

// BLAKE2b-256 by the export of cost_application.c.
export function hasher(wasm) {
  const machine = new Machine(wasm, ADDRESS);
  const { hash, memory } = new WebAssembly.Instance(machine.module, { smart_rollup_core: machine.imports() }).exports;
  const scratch = new Uint8Array(memory.buffer, 1024); // the far end of the stack
  return (data) => {
    scratch.set(data);
    hash(scratch.byteOffset, data.length);
    return Buffer.from(scratch.subarray(0, 32));
  };
}

// A transaction that L1 sends through the bridge.
export const forced = (data) => ({ internal: join([0, 0, 5, 5, 10], big(data.length, 4), data, BRIDGE, zeros(21), ADDRESS) });

export class Rollup extends Machine {
  constructor(wasm, hash, application, mode) {
    super(wasm, ADDRESS);
    const record = join(zeros(32 + 8), [1], KEY, Buffer.alloc(32, 1), little(1, 4));
    const bridge = application === OWN ? join([1], BRIDGE, little(1, 4)) : [0];
    const settings = join([mode, 1], zeros(21), Buffer.alloc(32, 255), zeros(20));
    const config = join([1], record, [0], bridge, settings, [1, application]);
    this.storage.values.set('/kernel/boot.wasm', join(config, little(config.length, 4)));
    Object.assign(this, { hash, previous: hash(record), index: 0, level: 100 });
    Object.assign(this, { pages: new Map(), headerPages: new Map(), slots: [], headers: [], levels: [] });
  }

  imports() {
    const answer = (page, to) => {
      this.memory(to, page.length).set(page);
      return page.length;
    };
    const host = {
      ...super.imports(),
      reveal_preimage: (at, _, to) => {
        const digest = join(this.memory(at + 1, 32)).toString('hex');
        return answer(this.pages.get(digest) ?? this.headerPages.get(digest), to);
      },
      reveal: (at, length, to) => {
        const [slot, , page] = this.memory(at, length).subarray(5);
        return answer(this.slots[slot].subarray(page * SLOT_PAGE_BYTES, (page + 1) * SLOT_PAGE_BYTES), to);
      },
    };
    const counted = (call) => (...words) => {
      this.calls++;
      return call(...words);
    };
    return Object.fromEntries(Object.entries(host).map(([name, call]) => [name, counted(call)]));
  }

  run() {
    this.calls = 0;
    try {
      super.run();
    } finally {
      this.runs.push({ instructions: Number(this.instance.exports.instructions.value), calls: this.calls });
    }
  }

  number(path) {
    return Number('0x0' + join(this.storage.values.get(path) ?? []).toString('hex'));
  }

  signature(scope, data) {
    return sign(null, join([scope, 0, 1], this.hash(data)), SECRET);
  }

  call(nonce, data) {
    const body = join(KEY, little(nonce, 8), data);
    return join(body, this.signature(17, join(ADDRESS, body)));
  }

  page(kind, content) {
    const page = join([kind], big(content.length, 4), content);
    const digest = this.hash(page);
    this.pages.set(digest.toString('hex'), page);
    return digest;
  }

  // The root of a page tree with `each` bytes in a leaf.
  tree(content, each = 4000) {
    let row = times(Math.ceil(content.length / each), (i) => this.page(0, content.subarray(i * each, (i + 1) * each)));
    while (row.length > 1) {
      const hashes = row.map((digest) => join([0], digest));
      row = times(Math.ceil(row.length / 121), (i) => this.page(1, join(...hashes.slice(i * 121, (i + 1) * 121))));
    }
    return row[0];
  }

  batch(transactions, each) {
    const entries = Buffer.concat(transactions.map((data) => join([10, ...uleb(data.length)], data)));
    return { root: this.tree(join(entries, [0x75], zeros(4), [0x79], little(1, 8)), each), count: transactions.length };
  }

  // The next level brings its header.
  preblock(batches, each) {
    const root = this.tree(join(...batches.map((batch) => batch.root)), each);
    const count = batches.reduce((sum, batch) => sum + batch.count, 0);
    const header = join([1], zeros(8), little(++this.index, 8), this.previous, Buffer.alloc(32, 1), little(this.index, 8),
      little(1, 8), root, little(batches.length, 4), little(count, 4), little(1, 8), zeros(8));
    const record = (round, time) => join(Buffer.alloc(32, 1), uleb(round), [time, 0], uleb(count), [0], root, uleb(batches.length), [1]);
    this.headers.push({ header, asFirst: join(uleb(this.index), this.previous, record(this.index, 1)), asNext: record(1, 0) });
    this.previous = this.hash(header);
    this.headerPages.set(this.previous.toString('hex'), header);
  }

  // Publishes DAL slots, each a list of pages for pre-block 1, and returns the message that attests them.
  publish(slots) {
    this.slots = slots.map((pages) => Buffer.concat([join('DSN2', zeros(32), little(1, 8), little(1, 8), zeros(4), little(1, 8),
      little(pages.length, 2), ...pages.map((page) => join(little(page.length, 2), page)))], SLOT_BYTES));
    const bits = [0xbf];
    for (let left = slots.length - 6; left > 0; left -= 7) bits.push(left > 7 ? 0xff : 2 ** left - 1);
    return { internal: join([0, 5], big(this.level - 8, 4), big(160, 2), big(SLOT_BYTES, 4), big(SLOT_PAGE_BYTES, 2),
      big(21 + bits.length, 4), zeros(21), bits) };
  }

  // Plays a level, and adds its applying runs to `levels`.
  play(messages = []) {
    const bundles = times(Math.ceil(this.headers.length / 24), () => {
      const headers = this.headers.splice(0, 24);
      return join([0], ADDRESS, [3, 1, 0, 1], this.signature(10, headers.at(-1).header),
        ...headers.map((each, i) => (i === 0 ? each.asFirst : each.asNext)));
    });
    this.runs = [];
    this.runLevel(this.level + 1, [...bundles, ...messages]);
    this.levels.push(this.runs.slice(1));
  }
}
