// The tables receivers.json and keys.json for the JavaScript client, and wallets that cannot do what is asked of them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { InMemorySigner } from "@taquito/signer";
import { TezosToolkit } from "@taquito/taquito";
import { Rollup, addressBytes, addressOf, secretKeyOf } from "dsn";
import { BrowserProvider } from "ethers";
import { createWalletClient, custom } from "viem";
import { INFO, PINNED, VECTORS, outcomeOf, refuse, serve } from "./mock.js";
import { ORIGINATIONS, textOf, tezosNode } from "./tezos.js";

const TABLE = JSON.parse(textOf("receivers.json"));
const [CONTRACT_WALLET, DELEGATED] = Object.keys(TABLE.ethereum_code);
const ISSUER = TABLE.funds.fa2.match(/KT1\w+/)[0];
const { public_key, sender } = VECTORS.calls[0];
const PASSED = new Error("the receiver has passed");
const pass = () => Promise.reject(PASSED);

const walletAt = (address, signature = `0x${"11".repeat(64)}1b`) => ({ async request({ method, params }) {
  if (method === "eth_getCode") return TABLE.ethereum_code[params[0]] ?? "0x";
  return { eth_signTypedData_v4: signature, eth_chainId: "0x1" }[method] ?? [address];
} });

/** A client whose signer and whose way to L1 throw PASSED. */
async function clientOf(t, options) {
  const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, wallets: TABLE.wallets }), "*": ({ url, response }) => {
    if (url.pathname.endsWith("/whitelist")) return null;
    const prim = TABLE.default_entrypoints[url.pathname.split("/").at(-3)];
    return prim ? { prim } : void response.writeHead(404).end();
  } });
  const getScript = async () => ORIGINATIONS["bridge_v4 with everything"].script;
  const tezos = { rpc: { getRpcUrl: () => url, getEntrypoints: pass, getScript }, wallet: { transfer: () => ({ send: pass }) } };
  return new Rollup(url, { tezos, ...PINNED, ethereum: walletAt(DELEGATED), ...options });
}

for (const anyReceiver of [false, true]) {
  test(`the table of receivers, anyReceiver ${anyReceiver}`, async (t) => {
    const rollup = await clientOf(t, { anyReceiver });
    const signer = { publicKey: async () => public_key, sign: pass };
    for (const { name, to, text, account, payout } of TABLE.cases) {
      if (anyReceiver && text && !/checksum|EIP/.test(text)) continue;
      const check = (promise, cause) => assert.rejects(promise, (error) =>
        (text || (cause && !anyReceiver) ? error.message.includes(text ?? cause) : error === PASSED), name);
      await check(rollup.deposit(to, 1_000_000), account);
      await check(rollup.depositToken(to, `${ISSUER}:7`, 1), account);
      for (const [asset, funds] of Object.entries(TABLE.funds)) {
        await check(rollup.call(signer, `pay ${funds} to ${to}`), account);
        await check(rollup.call(signer, `withdraw ${funds} to ${to}`), typeof payout === "string" ? payout : payout?.[asset]);
      }
    }
  });
}

test("a withdrawal to a contract needs an L1 node, except on dsn dev", async (t) => {
  const sign = async (info) => new Rollup((await serve(t, { "/v1/rollup": () => info })).url)
    .sign({ publicKey: async () => public_key, sign: pass }, `withdraw 1 tez to ${Object.keys(TABLE.default_entrypoints)[0]}`);
  await assert.rejects(sign(INFO), /needs the option tezos/);
  await assert.rejects(sign({ ...INFO, rewinds: 0 }), PASSED);
});

test("no fee is paid for a withdrawal that the kernel would refuse", async (t) => {
  const tza = "tzaPhaTwNim6Ami148TskLqvqGXZ6R1sG5hU";
  const seen = Buffer.alloc(32);
  seen[addressBytes(tza)[1] >> 3] = 1 << (addressBytes(tza)[1] & 7);
  for (const { transaction, action } of VECTORS.calls) {
    const call = Buffer.concat([Buffer.from(transaction, "hex").subarray(0, -action.length), Buffer.from(`withdraw 1 tez to ${tza}`)]);
    for (const [value, refunds_all_accounts, expected] of [[null, true, /has not seen/], [seen.toString("hex"), false, /predates/], [seen.toString("hex"), true, PASSED]]) {
      const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, bridge: { ...INFO.bridge, refunds_all_accounts } }),
        "/v1/state": () => ({ preblock: 3, finality: "final", value }) });
      await assert.rejects(new Rollup(url, { tezos: { wallet: { transfer: () => ({ send: pass }) } }, ...PINNED }).force(call), expected);
    }
  }
});

test("a wallet whose address has code gives no address to deposit to", async (t) => {
  const wrappers = [(wallet) => wallet, (wallet) => new BrowserProvider(wallet).getSigner(), (wallet) => createWalletClient({ transport: custom(wallet) })];
  for (const wrap of wrappers) {
    await assert.rejects(addressOf(await wrap(walletAt(CONTRACT_WALLET))), /is a smart-contract wallet/);
    assert.equal(await addressOf(await wrap(walletAt(DELEGATED))), DELEGATED);
  }
  const rollup = new Rollup((await serve(t)).url);
  await assert.rejects(rollup.sign(walletAt(DELEGATED), `pay 1 tez to ${CONTRACT_WALLET}`), /Ethereum contract/);
  await assert.rejects(rollup.sign(walletAt(DELEGATED, `0x${"64".repeat(300)}`), "x"), /smart-contract wallet \(EIP-1271\)/);
});

test("checkSigner needs a signature that the rollup accepts", async (t) => {
  let outcome = outcomeOf({ status: "failed", cause: "fee", sender: DELEGATED });
  const server = await serve(t, { "/v1/dry-run": () => ({ outcome }), "*": refuse(500, "ordered") });
  assert.equal(await new Rollup(server.url).checkSigner(walletAt(DELEGATED)), DELEGATED);
  assert.equal(server.seen("/v1/dry-run")[0].body.subarray(37, 46).toString("hex"), "000000000000000011", "no fee, and a signature");
  outcome = outcomeOf({ status: "refused", cause: "signature", reason: "not valid", sender: null });
  await assert.rejects(new Rollup(server.url).checkSigner(walletAt(DELEGATED)), /gave no valid signature \(not valid\)/);
});

test("a wallet that cannot send a ticket is named as the cause", async (t) => {
  const tezos = new TezosToolkit((await tezosNode(t)).tezos.rpc);
  const same = (parameters) => parameters();
  // As Beacon reports Kukai's refusal of an operation's kind.
  tezos.setWalletProvider({ getPKH: async () => sender, mapTransferParamsToWalletParams: same, mapTransferTicketParamsToWalletParams: same,
    sendOperations: () => Promise.reject(Object.assign(new Error(), { description: "An unknown error occurred" })) });
  await assert.rejects(new Rollup((await serve(t)).url, { tezos, ...PINNED }).depositToken(sender, { ticketer: ISSUER, tokenId: 1 }, 1),
    /An unknown error occurred.*cannot send a transfer_ticket: use a toolkit with a signer/);
});

test("the table of key files", async () => {
  for (const { name, text, encoding, address, cause } of JSON.parse(textOf("keys.json"))) {
    const bytes = encoding ? Buffer.from(`\ufeff${text}`, "utf16le") : Buffer.from(text);
    for (const content of [bytes, bytes.toString()]) {
      if (address) assert.equal(await new InMemorySigner(secretKeyOf(content)).publicKeyHash(), address, name);
      else assert.throws(() => secretKeyOf(content), ({ message }) => message.includes(cause) && !/\w{30}/.test(message), name);
    }
  }
});
