// The two ways to L1: Tezos through Taquito, and the local rollup node that stands in for it. Each method sends its operation
// once, because a repeated deposit is a second deposit. docs/spec/kernel.md#the-bridge.

import { bytesToHex } from "@noble/hashes/utils.js";
import { badArgument } from "./arguments.js";
import { DsnError, Unsure } from "./errors.js";
import { Origin, Server } from "./server.js";
import { ticketTransfer, tokenBytes } from "./tokens.js";

const LOCAL_SOURCE = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"; // every account of the local L1 has unlimited tez
const OUTBOX_LEVELS = 151_200; // for which L1 keeps a message executable
const TOKEN_FEE_MUTEZ = 100_000; // of a token's deposit
const FAILED_STATUSES = ["failed", "backtracked", "skipped"];

/** @typedef {{ outboxLevel: number, messageIndex: number }} Message */
/** @typedef {{ token: string, ticket: import("./index.js").Ticket | null, amount: bigint }} Tokens */

/** @param {object[]} args */
const pair = (...args) => ({ prim: "Pair", args });

/** @param {string} to @param {string} entrypoint @param {object} value @param {number} amount in mutez */
const transferOf = (to, entrypoint, value, amount = 0) => ({ kind: "transaction", to, amount, mutez: true, parameter: { entrypoint, value } });

/** Throws `Unsure` if it is unknown whether the operation took effect.
 * @param {string} name @param {import("./index.js").WalletOperation} operation that was sent */
async function confirm(name, operation) {
  let status;
  try {
    await operation.confirmation(1);
    status = await operation.status();
  } catch (error) {
    throw new Unsure(operation.opHash, error);
  }
  if (status === "applied") return;
  const error = new DsnError(`${name}: the operation ${operation.opHash} has the status ${status} on Tezos`);
  throw FAILED_STATUSES.includes(status) ? error : new Unsure(operation.opHash, error);
}

/** An Octez rollup node, or the local one. It never gets the rollup's token. */
export class RollupNode {
  #server;
  #timeoutMs;
  #rollup;

  /** @param {string} url @param {number} timeoutMs @param {() => Promise<string>} rollup */
  constructor(url, timeoutMs, rollup) {
    this.#rollup = rollup;
    this.#server = new Server(url, undefined);
    this.#timeoutMs = timeoutMs;
  }

  /** @template T @param {string} path @param {(said: any) => T} read @param {object} [body] @returns {Promise<T>} */
  ask(path, read, body) {
    return this.#server.call(path, read, this.#timeoutMs, body && JSON.stringify(body));
  }

  async checkRollup() {
    const found = await this.ask("/global/smart_rollup_address", String);
    new Origin("rollup", await this.#rollup()).check(this.#server.url, found);
  }

  /** An item at L1's head in hex, without its level, which a reorganisation can change.
   * @param {number} number @returns {Promise<string | undefined>} */
  readItem(number) {
    return this.ask(`/global/block/head/durable/wasm_2_0_0/value?key=/log/${number}`, (said) => said?.slice(8));
  }

  /** @param {Message} message @returns {Promise<import("./index.js").Withdrawal["status"]>} */
  async statusOf({ outboxLevel, messageIndex }) {
    /** @param {{ outbox_level: number, status: any, messages: { message_index: number }[] }[]} outboxes */
    const read = (outboxes) => outboxes.find(({ outbox_level, messages }) =>
      outbox_level === outboxLevel && messages.some(({ message_index }) => message_index === messageIndex))?.status;
    await this.checkRollup();
    const age = (await this.ask("/global/block/head/level", Number)) - outboxLevel;
    const status = await this.ask(`/local/outbox/pending?outbox_level=${outboxLevel}`, read);
    if (status) return status === "lost" ? "expired" : status;
    // A node also omits a message that it has not processed yet, or that expired long ago.
    return age >= 0 && age < OUTBOX_LEVELS ? "executed" : "sent";
  }
}

export class LocalL1 {
  #node;
  #source;

  /** @param {RollupNode} node @param {string} source */
  constructor(node, source = LOCAL_SOURCE) {
    this.#node = node;
    this.#source = source;
  }

  async source() {
    return this.#source;
  }

  /** @param {"deposit" | "force"} entrypoint @param {Uint8Array} data @param {number} mutez */
  async enter(entrypoint, data, mutez) {
    await this.#node.ask(`/l1/${entrypoint}`, Object, { source: this.#source, data: bytesToHex(data), mutez });
  }

  /** @param {Uint8Array} receiver @param {Tokens} tokens */
  async depositToken(receiver, { token, amount }) {
    await this.#node.ask("/l1/deposit", Object, { source: this.#source, data: bytesToHex(receiver), token, amount: String(amount) });
  }

  /** @param {Message} message */
  async execute({ outboxLevel, messageIndex }) {
    await this.#node.ask("/l1/execute", Object, { outbox_level: outboxLevel, message_index: messageIndex });
  }

  /** @param {string} owner @param {string | undefined} token */
  async claim(owner, token) {
    await this.#node.ask("/l1/claim", Object, { source: owner, token });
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

  /** Undefined for a toolkit that can only transfer. */
  source() {
    return this.#tezos.wallet.pkh?.({ forceRefetch: true });
  }

  /** @param {"deposit" | "force"} entrypoint @param {Uint8Array} data @param {number} mutez */
  enter(entrypoint, data, mutez) {
    return this.#transfer(entrypoint, pair({ string: this.#rollup }, { bytes: bytesToHex(data) }), mutez);
  }

  /** The bridge is an operator of the account's FA2 token only within this batch.
   * @param {Uint8Array} receiver @param {Tokens} tokens */
  async depositToken(receiver, { token, ticket, amount }) {
    if (!ticket && token.includes(":ticket:")) throw badArgument("token", "{ ticketer, tokenId, metadata }, because a ticket's text lacks its contents", token);
    const { entrypoints } = await this.#tezos.rpc.getEntrypoints(this.#contract);
    if (!entrypoints.deposit_fa2) throw new DsnError(`the bridge ${this.#contract} takes only tez: tokens need version 3 of the contract`);
    const owner = { string: await this.source() };
    const into = [{ string: this.#rollup }, { bytes: bytesToHex(receiver) }, owner];
    if (ticket) {
      const announce = transferOf(this.#contract, "announce_ticket", pair(...into), TOKEN_FEE_MUTEZ);
      const transfer = { kind: "transfer_ticket", ...ticketTransfer(ticket, amount), destination: this.#contract, entrypoint: "deposit_ticket" };
      return confirm("deposit_ticket", await this.#sendTickets([announce, transfer], owner.string));
    }

    const [fa2, id] = token.split(":");
    const operator = pair(owner, { string: this.#contract }, { int: id });
    const [add, remove] = ["Left", "Right"].map((prim) => transferOf(fa2, "update_operators", [{ prim, args: [operator] }]));
    const deposit = transferOf(this.#contract, "deposit_fa2", pair(...into, { string: fa2 }, { int: id }, { int: String(amount) }), TOKEN_FEE_MUTEZ);
    return confirm("deposit_fa2", await this.#tezos.wallet.batch([add, deposit, remove]).send());
  }

  /** Taquito's wallet API lacks this operation, so the toolkit needs a signer.
   * @param {Message} message @param {RollupNode} node */
  async execute({ outboxLevel, messageIndex }, node) {
    const path = `/global/block/head/helpers/proofs/outbox/${outboxLevel}/messages?index=${messageIndex}`;
    const proof = await node.ask(path, (said) => ({ cementedCommitment: said.commitment, outputProof: said.proof }));
    const operation = await this.#tezos.contract.smartRollupExecuteOutboxMessage({ rollup: this.#rollup, ...proof });
    await operation.confirmation(1);
  }

  /** @param {string} owner @param {string | undefined} token */
  claim(owner, token) {
    if (token === undefined) return this.#transfer("claim", { string: owner }, 0);
    return this.#transfer("claim_token", pair({ string: owner }, { bytes: bytesToHex(tokenBytes(token)) }), 0);
  }

  /** Kukai refuses a `transfer_ticket`, and Temple loses its fields. Both give an error without the cause.
   * @param {object[]} batch @param {string} owner */
  async #sendTickets(batch, owner) {
    try {
      return await this.#tezos.wallet.batch(batch).send();
    } catch (error) {
      if ((await this.#tezos.signer?.publicKeyHash().catch(() => null)) === owner) throw error;
      const { message, description } = Object(error);
      throw new DsnError(`deposit_ticket: the wallet failed (${description ?? message}). Some wallets, such as Temple and Kukai, cannot ` +
        "send a transfer_ticket: use a toolkit with a signer, or dsn bridge deposit", { cause: error });
    }
  }

  /** The wallet API uses the toolkit's wallet, or else its signer.
   * @param {string} entrypoint @param {object} value @param {number} amount */
  async #transfer(entrypoint, value, amount) {
    await confirm(entrypoint, await this.#tezos.wallet.transfer(transferOf(this.#contract, entrypoint, value, amount)).send());
  }
}
