// What the JavaScript tests share. run.py copies them into a built copy of examples/evm/contracts, and runs them there.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import {keccak256, parseEther, parseGwei, toHex} from 'viem';
import {privateKeyToAccount} from 'viem/accounts';

export const URL = process.env.ETH_RPC_URL;
export const KEYS = process.env.KEYS.split(' ');
export const CHAIN_ID = 1337;
/** Only ends a test that hangs. */
export const PATIENCE_MS = 300_000;

export function artifact(name) {
  const {abi, bytecode} = JSON.parse(fs.readFileSync(`out/${name}.sol/${name}.json`));
  return {abi, bytecode: bytecode.object};
}

export async function post(url, body) {
  const reply = await fetch(url, {method: 'POST', headers: {'Content-Type': 'application/json'}, body});
  return reply.json();
}

export async function until(condition, what) {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(20)) {
    const value = await condition();
    if (value) return value;
  }
  assert.fail(`never true: ${what}`);
}

/** JSON-RPC without a client library, so that a test sees the answers as they are. */
export class Chain {
  constructor(url) {
    this.url = url;
  }

  ask(method, ...params) {
    return post(this.url, JSON.stringify({jsonrpc: '2.0', id: 1, method, params}));
  }

  async call(method, ...params) {
    const answer = await this.ask(method, ...params);
    assert.ok('result' in answer, `${method} at ${this.url}: ${JSON.stringify(answer.error)}`);
    return answer.result;
  }

  async number(method, ...params) {
    return Number(await this.call(method, ...params));
  }

  receipt(hash) {
    return until(() => this.call('eth_getTransactionReceipt', hash), `${hash} has a receipt`);
  }

  async send(raw) {
    return this.receipt(await this.call('eth_sendRawTransaction', await raw));
  }

  async fund(address, value = parseEther('100')) {
    const rich = new Sender(KEYS[0]);
    rich.nonce = await this.number('eth_getTransactionCount', rich.address, 'pending');
    return this.call('eth_sendRawTransaction', await rich.sign({to: address, value}));
  }

  /** A new account with 100 tez. */
  async sender(name) {
    const sender = Sender.named(name);
    await this.receipt(await this.fund(sender.address));
    return sender;
  }
}

export class Sender {
  constructor(key) {
    this.key = key;
    this.account = privateKeyToAccount(key);
    this.address = this.account.address.toLowerCase();
    this.nonce = 0;
  }

  static named(name) {
    return new Sender(keccak256(toHex(name)));
  }

  /** Takes the next nonce, unless the fields have one. */
  sign(fields) {
    const price = fields.gasPrice === undefined ? {maxFeePerGas: parseGwei('3'), maxPriorityFeePerGas: 0n} : {};
    return this.account.signTransaction(
      {chainId: CHAIN_ID, gas: 2_000_000n, ...price, ...fields, nonce: fields.nonce ?? this.nonce++});
  }
}
