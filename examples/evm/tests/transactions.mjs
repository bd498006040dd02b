// Seeded transactions for differential.mjs. Their results depend on no block's number, time or fee.
import {concat, encodeFunctionData, keccak256, numberToHex, pad, parseGwei, sha256, size, slice, toHex} from 'viem';
import {CHAIN_ID, Sender, artifact} from './common.mjs';

export const SLOTS = 6;

/** At this price a transaction's gas always covers its bytes on L1, so its gasUsed is Ethereum's. */
export const PRICE = parseGwei('101');

/** SHA-256, RIPEMD-160 and the identity. The other precompiles have extra gas, which can raise gasUsed. */
const AT_ETHEREUMS_PRICE = [2, 3, 4];

const word = (value) => numberToHex(value, {size: 32});
const zeros = (count) => pad('0x', {size: count});

const BN_G1 = concat([word(1), word(2)]);
const BN_G2 = concat([
  '0x198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2',
  '0x1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed',
  '0x090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b',
  '0x12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa',
]);
const P256_SIGNED = concat([
  sha256(toHex('a')),
  '0xba6c284c2a23df0e459bb5c1d2cbabf1d4800838e65470445c6cca73966ed8b0',
  '0xd377950fe3b99a5ae45180edae1e7007fb9360b023fe48d397b681fd25f3ecd4',
  '0xf3dc4a639390c6579b3737ce851cee5dc45628e28b042975b5b6efd06de7c86c',
  '0x553ac6ff467191b498db1801dd9f51c287ef38240a5b6494cc608bdfb2ab1dc7',
]);
const BLS_INFINITY = concat(['0xc0', zeros(47)]);
const KZG_ZERO_POLYNOMIAL = concat(['0x01', slice(sha256(BLS_INFINITY), 1), word(5), word(0), BLS_INFINITY, BLS_INFINITY]);

/** An input that each precompile accepts. */
const PRECOMPILES = {
  0x01: (r) => concat([r.bytes(32), word(27), word(1), r.bytes(31), '0x01']),
  0x02: (r) => r.bytes(r.below(200)),
  0x03: (r) => r.bytes(r.below(200)),
  0x04: (r) => r.bytes(r.below(200)),
  0x05: (r) => concat([word(64), word(8), word(64), r.bytes(136)]),
  0x06: () => concat([BN_G1, BN_G1]),
  0x07: (r) => concat([BN_G1, r.bytes(32)]),
  0x08: () => concat([BN_G1, BN_G2]),
  0x09: (r) => concat(['0x0000000c', r.bytes(208), '0x01']),
  0x0a: () => KZG_ZERO_POLYNOMIAL,
  0x0b: () => zeros(256),
  0x0c: (r) => concat([zeros(128), r.bytes(32)]),
  0x0d: () => zeros(512),
  0x0e: (r) => concat([zeros(256), r.bytes(32)]),
  0x0f: () => zeros(384),
  0x10: (r) => concat([zeros(32), r.bytes(32)]),
  0x11: (r) => concat([zeros(32), r.bytes(32), zeros(32), r.bytes(32)]),
  0x100: () => P256_SIGNED,
};

// Arithmetic, comparisons, bit operations and CLZ; then ADDRESS, ORIGIN, CALLER, CALLVALUE, CHAINID, SELFBALANCE and GAS.
const OPCODES = [0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08, 0x09, 0x0a, 0x0b, 0x10, 0x11, 0x12, 0x13, 0x14, 0x15, 0x16,
  0x17, 0x18, 0x19, 0x1a, 0x1b, 0x1c, 0x1d, 0x1e, 0x30, 0x32, 0x33, 0x34, 0x46, 0x47, 0x5a];

class Random {
  constructor(seed) {
    this.state = keccak256(toHex(`seed ${seed}`));
  }

  bytes(count) {
    const parts = Array.from({length: Math.ceil(count / 32)}, () => (this.state = keccak256(this.state)).slice(2));
    return `0x${parts.join('').slice(0, 2 * count)}`;
  }

  below(limit) {
    return Number(this.bytes(6)) % limit;
  }

  pick(choices) {
    return choices[this.below(choices.length)];
  }
}

/** Creation code that first writes a slot. */
function creation(runtime) {
  return concat(['0x602a600155', '0x61', numberToHex(size(runtime), {size: 2}), '0x80600f5f395ff3', runtime]);
}

export class Generator {
  /** `contracts` grows while the test runs. */
  constructor(seed, workload, token, contracts) {
    Object.assign(this, {workload, token, contracts, random: new Random(seed)});
    this.abi = [...artifact('Workload').abi, ...artifact('Token').abi];
    this.strangers = Array.from({length: 8}, () => this.random.bytes(20));
    this.authorities = Array.from({length: 3}, (_, n) => Sender.named(`authority ${n} of seed ${seed}`));
  }

  encode(functionName, ...args) {
    return encodeFunctionData({abi: this.abi, functionName, args});
  }

  delegators() {
    return this.authorities.map(({address}) => address);
  }

  /** Some have a used nonce or another chain's id, and some end a delegation. */
  authorization() {
    const r = this.random;
    const authority = r.pick(this.authorities);
    const address = r.pick([this.workload, this.workload, this.account(), zeros(20)]);
    const chainId = r.pick([CHAIN_ID, CHAIN_ID, 0, 1]);
    return authority.account.signAuthorization({address, chainId, nonce: Math.max(0, authority.nonce - r.pick([0, 0, 0, 1]))});
  }

  account() {
    return this.random.pick(this.random.pick([this.strangers, this.contracts, this.contracts, this.delegators()]));
  }

  /** Stores the results of random instructions, and then stops, logs, reverts or destroys itself. */
  program() {
    const r = this.random;
    const operand = () => concat(['0x7f', r.pick([word(r.below(300)), r.bytes(32), word(2n ** 256n - 1n), word(2n ** 255n)])]);
    const steps = Array.from({length: 1 + r.below(5)}, () => concat(
      [operand(), operand(), operand(), toHex(r.pick(OPCODES), {size: 1}), '0x60', toHex(r.below(SLOTS), {size: 1}), '0x55']));
    return concat([...steps, r.pick(['0x00', '0x60205fa2', '0x60205ffd', concat(['0x73', r.pick(this.strangers), '0xff'])])]);
  }

  innerCall() {
    const r = this.random;
    return r.pick([
      () => this.encode('store', r.below(SLOTS), r.below(3)),
      () => this.encode('store', r.below(SLOTS), r.below(3)),
      () => this.encode('fail', r.below(5)),
      () => this.encode('countTransient'),
      () => this.encode('inspect', this.account()),
    ])();
  }

  precompileCall(number, data, gas = 400_000) {
    return {to: this.workload, data: this.encode('relay', 2, numberToHex(number, {size: 20}), gas, data, false)};
  }

  noise() {
    return this.random.bytes(this.random.pick([0, 64, 128, 160, 192, 213]));
  }

  /** One for each precompile, with an input that it accepts, or with random bytes. */
  precompileCalls(areValid) {
    return Object.entries(PRECOMPILES).map(([number, input]) => (
      {...this.precompileCall(Number(number), areValid ? input(this.random) : this.noise(), 2_000_000), gas: 2_300_000n}));
  }

  /** A transaction of several messages, whose contract has nearly the largest size. */
  longCreation() {
    return {data: creation(concat([this.program(), this.random.bytes(23_000)])), gas: 7_000_000n};
  }

  action() {
    const r = this.random;
    const value = BigInt(r.pick([0, r.below(1000)]));
    const code = () => r.pick([creation(this.program()), creation(this.program()), this.program(), creation('0xef')]);
    return r.pick([
      () => ({to: this.account(), value, data: r.bytes(r.pick([0, 0, 500, 5000]))}),
      () => ({to: r.pick(this.contracts), value}),
      () => ({to: this.token, data: this.encode('transfer', r.pick(this.strangers), r.below(3))}),
      () => ({to: this.workload, data: this.innerCall()}),
      () => ({to: this.workload, data: this.innerCall()}),
      () => ({to: this.workload, data: this.encode('relay', r.below(3), this.workload, r.below(90_000), this.innerCall(), !r.below(4))}),
      () => ({to: this.workload, value, data: this.encode('relay', r.below(2), this.account(), 200_000, '0x', !r.below(4))}),
      () => ({to: this.workload, value, data: this.encode('create', r.below(3), r.pick([code(), creation('0x30ff')]), !r.below(2))}),
      () => ({value, data: code()}),
      () => this.precompileCall(r.pick(AT_ETHEREUMS_PRICE), this.noise()),
      () => ({to: r.pick(this.delegators()), data: this.innerCall()}),
    ])();
  }

  /** Adds a type and its prices. With `mayStarve`, one in six gets little more gas than it needs to be valid. */
  async envelope(action, mayStarve) {
    const r = this.random;
    const accessList = Array.from({length: r.below(3)}, () => (
      {address: r.pick([this.workload, this.account()]), storageKeys: [word(r.below(SLOTS))]}));
    const delegations = action.to && !r.below(6) ? 1 + r.below(2) : 0;
    const least = 21_000 + (action.to ? 0 : 33_000) + 40 * size(action.data ?? '0x') + 4300 * accessList.length +
      25_000 * delegations;
    const gas = BigInt(least + (mayStarve && !r.below(6) ? r.below(8000) : 600_000));
    const gasPrice = PRICE + BigInt(r.below(1000));
    const prices = {maxFeePerGas: gasPrice + BigInt(r.below(2e9)), maxPriorityFeePerGas: gasPrice - BigInt(r.below(1e9))};
    if (delegations) {
      const authorizationList = await Promise.all(Array.from({length: delegations}, () => this.authorization()));
      return {gas, ...action, type: 'eip7702', ...prices, accessList, authorizationList};
    }
    return {gas, ...action, ...r.pick([
      {type: 'legacy', gasPrice},
      {type: 'eip2930', gasPrice, accessList},
      {type: 'eip1559', ...prices, accessList},
    ])};
  }
}
