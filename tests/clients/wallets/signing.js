// Every kind of signer gives the bytes of the golden vectors. Taquito, ethers and viem are the real libraries.

import assert from "node:assert/strict";
import { webcrypto } from "node:crypto";
import { test } from "node:test";
import { InMemorySigner } from "@taquito/signer";
import { PrefixV2, b58DecodeAddress, b58Encode } from "@taquito/utils";
import { Rollup, addressBytes, addressOf, wasDeclined } from "dsn";
import { BrowserProvider, Wallet } from "ethers";
import { createWalletClient, custom } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { CONTRACT, INFO, VECTORS, VECTORS_V2, hex, ordered, outcomeOf, serve } from "./mock.js";

const TZ1 = VECTORS.calls[0];

/** Applies the rule by which Temple and Kukai show a payload as text. */
function beacon({ secret_key, public_key, sender }, form) {
  return {
    getActiveAccount: async () => ({ address: sender, publicKey: public_key }),
    async requestSignPayload({ signingType, payload, sourceAddress }) {
      assert.deepEqual([signingType, sourceAddress], ["micheline", sender]);
      assert.match(payload, new RegExp(`^0501[a-f0-9]{8}${hex("Tezos Signed Message: ")}[a-f0-9]*$`));
      return { signature: (await new InMemorySigner(secret_key).sign(payload))[form] };
    },
  };
}

/** As a wallet does, it takes the domain's type from the request. */
function injected({ secret_key }, change = (signature) => signature) {
  const account = privateKeyToAccount(secret_key);
  return { async request({ method, params }) {
    if (method === "eth_chainId") return "0x1";
    if (method !== "eth_signTypedData_v4") return [account.address];
    assert.equal(params[0].toLowerCase(), account.address.toLowerCase());
    const data = JSON.parse(params[1]);
    assert.ok(data.types.EIP712Domain);
    return change(await account.signTypedData(data));
  } };
}

const TEZOS = {
  "a Taquito signer": ({ secret_key }) => new InMemorySigner(secret_key),
  "a Beacon client": (vector) => beacon(vector, "prefixSig"),
  "a Beacon wallet with generic signatures": (vector) => ({ client: beacon(vector, "sig"), sign: assert.fail }),
};
const ETHEREUM = {
  "an ethers wallet": ({ secret_key }) => new Wallet(secret_key),
  "an ethers signer of a browser wallet": (vector) => new BrowserProvider(injected(vector)).getSigner(),
  "a viem account": ({ secret_key }) => privateKeyToAccount(secret_key),
  "a viem client with an account": ({ secret_key }) => createWalletClient({ account: privateKeyToAccount(secret_key), transport: custom({ request: assert.fail }) }),
  "a viem client of a browser wallet": (vector) => createWalletClient({ transport: custom(injected(vector)) }),
  "an injected wallet": injected,
  "an injected wallet whose v is 0 or 1": (vector) => injected(vector, (text) => text.slice(0, -2) + (text.endsWith("1b") ? "00" : "01")),
};

const SIGNERS = Object.entries({ ...TEZOS, ...ETHEREUM });
for (const [name, make, golden, call_versions] of SIGNERS.flatMap((row) => [[...row, VECTORS, [1]], [...row, VECTORS_V2, [1, 2]]])) {
  test(`${name} signs the golden calls of version ${call_versions.at(-1)}`, async (t) => {
    const rollup = new Rollup((await serve(t, { "/v1/rollup": () => ({ ...INFO, call_versions }) })).url);
    const vectors = golden.calls.filter(({ scheme }) => (scheme === "ethereum") === name in ETHEREUM);
    let nonce;
    t.mock.method(webcrypto, "getRandomValues", (bytes) => {
      if (bytes.length === 8) new DataView(bytes.buffer).setBigUint64(0, nonce);
      return bytes;
    });
    assert.ok(vectors.length >= 4);
    for (const vector of vectors) {
      const signer = await make(vector);
      const options = { maxFee: BigInt(vector.max_fee), expires: vector.expires ? new Date(1000 * vector.expires) : "never" };
      nonce = BigInt(vector.nonce);
      assert.equal(hex(await rollup.sign(signer, vector.action, options)), vector.transaction);
      assert.equal(await addressOf(signer), vector.sender);
      assert.equal(hex(addressBytes(vector.sender)), vector.sender_bytes);
    }
  });
}

for (const scheme of ["tz2", "ethereum"]) {
  test(`the ${scheme} signatures of hardware signers are normalized`, async (t) => {
    const order = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
    const rollup = new Rollup((await serve(t, { "/v1/rollup": () => ({ ...INFO, call_versions: [1] }) })).url);
    const { signature, sender, public_key, action, nonce, max_fee, expires, transaction } = VECTORS.calls.find((vector) => vector.scheme === scheme);
    const high = signature.slice(0, 64) + (order - BigInt(`0x${signature.slice(64, 128)}`)).toString(16);
    const v = parseInt(signature.slice(128), 16);
    const signers = scheme === "tz2"
      ? [{ publicKey: async () => public_key, sign: async () => ({ prefixSig: b58Encode(high, PrefixV2.Secp256k1Signature) }) }]
      : [[signature.slice(0, 128), v - 27], [high, 55 - v], [high, 28 - v]].map(([start, last]) =>
        ({ address: sender, signTypedData: async () => `0x${start}${hex([last])}` }));
    t.mock.method(webcrypto, "getRandomValues", (bytes) => (new DataView(bytes.buffer).setBigUint64(0, BigInt(nonce)), bytes));
    for (const signer of signers) {
      assert.equal(hex(await rollup.sign(signer, action, { maxFee: BigInt(max_fee), expires: new Date(1000 * expires) })), transaction);
    }
  });
}

test("a call has version 2 only if the rollup lists it, and both versions can be sent", async (t) => {
  for (const [call_versions, version] of [[[1], 1], [[1, 3], 1], [[1, 2, 3], 2]]) {
    const rollup = new Rollup((await serve(t, { "/v1/rollup": () => ({ ...INFO, call_versions }), "/v1/transactions": ordered() })).url);
    const call = await rollup.sign(new InMemorySigner(TZ1.secret_key), "pay");
    assert.equal(call[3], version);
    assert.equal((await rollup.send(call)).status, "applied");
    call[3] = 3;
    await assert.rejects(rollup.send(call), /expected a wallet call/);
  }
});

test("by default a call has its own nonce, the sequencer's time and the rollup's prices", async (t) => {
  const server = await serve(t, { "/v1/rollup": () => ({ ...INFO, time_ms: 1_000_000_000_000 }) });
  const rollup = new Rollup(server.url);
  const signer = new InMemorySigner(TZ1.secret_key);
  const calls = (await Promise.all([1, 2, 3].map(() => rollup.sign(signer, "pay")))).map((bytes) => Buffer.from(bytes));
  assert.equal(new Set(calls.map((call) => call.readBigUInt64BE(37))).size, 3);
  const lifetime = calls[0].readUInt32BE(45) - 1_000_000_000;
  assert.ok(lifetime >= 600 && lifetime < 660, `${lifetime}`);
  assert.equal(calls[0].readBigUInt64BE(49), BigInt(20 + 2 * calls[0].length + 10 * 30));
  assert.equal(server.seen("/v1/rollup").length, 1);
});

test("the default maximum fee has the scheme's surcharge, and info has the announcements", async (t) => {
  const announcements = [{ kind: "kernel", kernel: "11", state: "ready", notice_ends: null, seconds_left: 0, lapses: 9 }];
  const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, surcharges: { tz1: "7", tz2: "900" }, announcements }) });
  const call = Buffer.from(await new Rollup(url).sign(new InMemorySigner(TZ1.secret_key), "pay"));
  assert.equal(call.readBigUInt64BE(49), BigInt(20 + 7 + 2 * call.length + 10 * 30));
  assert.deepEqual((await new Rollup(url).info()).announcements, announcements);
});

test("a user's refusal is recognized for every wallet, and has a message", async (t) => {
  const rollup = new Rollup((await serve(t)).url);
  const tezos = (failure) => ({ ...beacon(TZ1), requestSignPayload: () => Promise.reject(failure) });
  const ethereum = (code) => injected(VECTORS.calls.at(-1), () => Promise.reject(Object.assign(new Error("no"), { code })));
  const ethereumSigners = async (code) =>
    [ethereum(code), await new BrowserProvider(ethereum(code)).getSigner(), createWalletClient({ transport: custom(ethereum(code)) })];
  const declining = [tezos({ errorType: "ABORTED_ERROR" }), tezos({ errorType: "NOT_GRANTED_ERROR" }),
    tezos({ message: "[ABORTED_ERROR]:The action was aborted by the user." }), ethereum(5000), ...await ethereumSigners(4001)];
  const failing = [tezos({ errorType: "NO_PRIVATE_KEY_FOUND_ERROR" }), tezos(new Error("rate limit reached")), ...await ethereumSigners(4100)];
  for (const signer of [...declining, ...failing]) {
    await assert.rejects(rollup.sign(signer, "pay"), (error) => error.message.length > 0 && wasDeclined(error) === declining.includes(signer));
  }
  await assert.rejects(rollup.sign(declining[0], "pay"), { errorType: "ABORTED_ERROR", message: "the user declined in the wallet" });
  const cycle = new Error("no");
  for (const other of [null, undefined, "4001", Object.assign(cycle, { cause: cycle })]) assert.equal(wasDeclined(other), false);
});

test("a dry run asks for no signature", async (t) => {
  const server = await serve(t, { "/v1/dry-run": () => ({ outcome: outcomeOf({ fee: "7" }) }) });
  const signer = { publicKey: async () => TZ1.public_key, sign: assert.fail };
  assert.equal((await new Rollup(server.url).dryRun(signer, "pay")).fee, "7");
  assert.equal(hex(server.seen("/v1/dry-run")[0].body.subarray(57)), "00".repeat(64) + hex("pay"));
});

test("nothing is signed for bad input, or for another rollup than the expected one", async (t) => {
  const { url } = await serve(t, { "/v1/rollup": () => ({ ...INFO, wallets: ["tz1"] }) });
  const signer = { publicKey: async () => TZ1.public_key, sign: assert.fail };
  const rollup = new Rollup(url);
  for (const action of ["", "a\nb", "é", "x".repeat(2049), 5]) await assert.rejects(rollup.call(signer, action), /^TypeError: action: expected/);
  for (const maxFee of [-1, 1.5, 2n ** 64n, "5"]) await assert.rejects(rollup.call(signer, "x", { maxFee }), /^TypeError: maxFee: expected/);
  for (const expires of [5, new Date(0), new Date(NaN)]) await assert.rejects(rollup.call(signer, "x", { expires }), /^TypeError: expires: expected/);
  await assert.rejects(rollup.call(TZ1.secret_key, "x"), ({ message }) => message.startsWith("signer: expected") && !message.includes("edsk"));
  await assert.rejects(rollup.call({ getActiveAccount() {}, requestSignPayload() {} }, "x"), /expected a connected account/);
  await assert.rejects(rollup.call(Wallet.createRandom(), "x"), /accepts tz1, but the signer is ethereum/);
  await assert.rejects(new Rollup(url, { address: "sr1other" }).call(signer, "x"), /expected sr1other/);
  await assert.rejects(new Rollup(url, { bridge: "KT1other" }).deposit(TZ1.sender, 1_000_000), /expected KT1other/);
  const other = await serve(t, { "/v1/rollup": () => ({ ...INFO, address: `${INFO.address}, expires never` }) });
  await assert.rejects(new Rollup(other.url).info({ waitMs: 0 }), /expected an sr1 address/);
});

test("addresses are checked", () => {
  assert.equal(hex(addressBytes(CONTRACT)), b58DecodeAddress(CONTRACT, "hex"));
  for (const text of [`${TZ1.sender.slice(0, -1)}1`, INFO.address, "0x12", "", null]) assert.throws(() => addressBytes(text), TypeError);
});
