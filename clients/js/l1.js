// The two ways to L1: Tezos through Taquito, and the local rollup node that stands in for it. Each method sends its operation
// once, because a repeated deposit is a second deposit. docs/rollup/bridge.md.

import { bytesToHex } from "@noble/hashes/utils.js";
import { DsnError } from "./errors.js";
import { Server } from "./server.js";

const LOCAL_SOURCE = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"; // every account of the local L1 has unlimited tez
const OUTBOX_LEVELS = 151_200; // for which L1 keeps a message executable

/** @typedef {{ outboxLevel: number, messageIndex: number }} Message */

/** An Octez rollup node, or the local one. It never gets the rollup's token. */
export class RollupNode {
  #server;
  #timeoutMs;

  /** @param {string} url @param {number} timeoutMs */
  constructor(url, timeoutMs) {
    this.#server = new Server(url, undefined);
    this.#timeoutMs = timeoutMs;
  }

  /** @template T @param {string} path @param {(said: any) => T} read @param {object} [body] @returns {Promise<T>} */
  ask(path, read, body) {
    return this.#server.call(path, read, this.#timeoutMs, body && JSON.stringify(body));
  }

  /** @param {Message} message @returns {Promise<import("./index.js").Withdrawal["status"]>} */
  async statusOf({ outboxLevel, messageIndex }) {
    /** @param {{ outbox_level: number, status: any, messages: { message_index: number }[] }[]} outboxes */
    const read = (outboxes) => outboxes.find(({ outbox_level, messages }) =>
      outbox_level === outboxLevel && messages.some(({ message_index }) => message_index === messageIndex))?.status;
    const age = (await this.ask("/global/block/head/level", Number)) - outboxLevel;
    const status = await this.ask(`/local/outbox/pending?outbox_level=${outboxLevel}`, read);
    if (status) return status === "lost" ? "expired" : status;
    // A node also omits a message that it has not processed yet, or that expired long ago.
    return age >= 0 && age < OUTBOX_LEVELS ? "executed" : "sent";
  }
}

export class LocalL1 {
  #node;

  /** @param {RollupNode} node */
  constructor(node) {
    this.#node = node;
  }

  /** @param {"deposit" | "force"} entrypoint @param {Uint8Array} data @param {number} mutez */
  async enter(entrypoint, data, mutez) {
    await this.#node.ask(`/l1/${entrypoint}`, Object, { source: LOCAL_SOURCE, data: bytesToHex(data), mutez });
  }

  /** @param {Message} message */
  async execute({ outboxLevel, messageIndex }) {
    await this.#node.ask("/l1/execute", Object, { outbox_level: outboxLevel, message_index: messageIndex });
  }

  /** @param {string} owner */
  async claim(owner) {
    await this.#node.ask("/l1/claim", Object, { source: owner });
  }
}

export class TezosL1 {
  #tezos;
  #rollup;
  #contract;

  /** @param {import("./index.js").Toolkit} tezos @param {string} rollup @param {string} contract */
  constructor(tezos, rollup, contract) {
    this.#tezos = tezos;
    this.#rollup = rollup;
    this.#contract = contract;
  }

  /** @param {"deposit" | "force"} entrypoint @param {Uint8Array} data @param {number} mutez */
  enter(entrypoint, data, mutez) {
    return this.#transfer(entrypoint, { prim: "Pair", args: [{ string: this.#rollup }, { bytes: bytesToHex(data) }] }, mutez);
  }

  /** Taquito's wallet API lacks this operation, so the toolkit needs a signer.
   * @param {Message} message @param {RollupNode} node */
  async execute({ outboxLevel, messageIndex }, node) {
    const path = `/global/block/head/helpers/proofs/outbox/${outboxLevel}/messages?index=${messageIndex}`;
    const proof = await node.ask(path, (said) => ({ cementedCommitment: said.commitment, outputProof: said.proof }));
    const operation = await this.#tezos.contract.smartRollupExecuteOutboxMessage({ rollup: this.#rollup, ...proof });
    await operation.confirmation(1);
  }

  /** @param {string} owner */
  claim(owner) {
    return this.#transfer("claim", { string: owner }, 0);
  }

  /** The wallet API uses the toolkit's wallet, or else its signer.
   * @param {string} entrypoint @param {object} value @param {number} amount */
  async #transfer(entrypoint, value, amount) {
    const transfer = { to: this.#contract, amount, mutez: true, parameter: { entrypoint, value } };
    const operation = await this.#tezos.wallet.transfer(transfer).send();
    await operation.confirmation(1);
    const status = await operation.status();
    if (status !== "applied") throw new DsnError(`${entrypoint}: the operation ${operation.opHash} has the status ${status} on Tezos`);
  }
}
