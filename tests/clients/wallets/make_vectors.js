// make_vectors.js N prints tests/golden/wallet_calls_vN.json. It follows docs/spec/formats.md with Taquito and ethers, and uses
// no code of DSN.

import { blake2b } from "@noble/hashes/blake2.js";
import { packDataBytes } from "@taquito/michel-codec";
import { InMemorySigner } from "@taquito/signer";
import { PrefixV2, b58DecodeAddress, b58DecodeAndCheckPrefix, b58Encode } from "@taquito/utils";
import { TypedDataEncoder, Wallet } from "ethers";

const SECRET_PREFIXES = { tz1: PrefixV2.Ed25519Seed, tz2: PrefixV2.Secp256k1SecretKey, tz3: PrefixV2.P256SecretKey };
const SCHEMES = ["tz1", "tz2", "tz3", "ethereum"];
const VERSION = process.argv[2] ?? "1";
const DOMAIN = { name: "DSN", version: VERSION };
const TYPES = { Call: [{ name: "action", type: "string" }, { name: "rollup", type: "string" }, { name: "expires", type: "string" },
  { name: "maxFee", type: "uint64" }, { name: "nonce", type: "uint64" }] };
const U64_MAX = String(2n ** 64n - 1n);
const PRINTABLE = String.fromCharCode(...Array.from({ length: 95 }, (_, i) => 32 + i));

const hex = (bytes) => Buffer.from(bytes).toString("hex");
const hash = (text, dkLen = 32) => hex(blake2b(Buffer.from(text, "hex"), { dkLen }));
const number = (value, size) => BigInt(value).toString(16).padStart(2 * size, "0");
const expiry = (seconds) => (seconds === 0 ? "never" : new Date(seconds * 1000).toISOString().replace(".000", ""));

const rollupBytes = Uint8Array.from({ length: 20 }, (_, i) => i + 1);
const rollup = b58Encode(rollupBytes, PrefixV2.SmartRollupHash);
const FIELDS = [
  { action: "pay 1.5 tez to tz1VSUr8wwNhLAzempoch5d6hLRiTh8Cjcjb", nonce: "1234567890123456789", expires: 1798481400, max_fee: "1000" },
  { action: "x", nonce: "0", expires: 0, max_fee: "0" },
  { action: PRINTABLE, nonce: U64_MAX, expires: 2 ** 32 - 1, max_fee: U64_MAX },
  { action: "leap day", nonce: "256", expires: 1835481599, max_fee: "65536" },
];
// Actions that resemble the first call's text of version 1, and its fields of version 2.
const IMITATIONS = [
  `rollup ${rollup}, expires 2026-12-28T18:10:00Z, max fee 1000, nonce 1234567890123456789: ${FIELDS[0].action}`,
  String.raw`pay\n\nExpires: never\nMax fee: 0\nDSN rollup: ${rollup}\nNonce: 0`,
];
if (VERSION === "2") FIELDS.push(...IMITATIONS.map((action) => ({ ...FIELDS[0], action })));

async function signTezos(scheme, secret, { action, nonce, expires, max_fee }) {
  const secret_key = b58Encode(Buffer.from(secret, "hex"), SECRET_PREFIXES[scheme]);
  const signer = new InMemorySigner(secret_key);
  const text = "Tezos Signed Message: " + (VERSION === "1"
    ? `rollup ${rollup}, expires ${expiry(expires)}, max fee ${max_fee}, nonce ${nonce}: ${action}`
    : [action, "", `Expires: ${expiry(expires)}`, `Max fee: ${max_fee}`, `DSN rollup: ${rollup}`, `Nonce: ${nonce}`].join("\n"));
  const payload = packDataBytes({ string: text }).bytes;
  const [public_key, sender] = [await signer.publicKey(), await signer.publicKeyHash()];
  return { secret_key, public_key, signer: hex(b58DecodeAndCheckPrefix(public_key)[0]), sender, sender_bytes: b58DecodeAddress(sender, "hex"),
    text, payload, digest: hash(payload), signature: (await signer.sign(payload)).sbytes.slice(payload.length) };
}

async function signEthereum(secret, { action, nonce, expires, max_fee }) {
  const wallet = new Wallet(`0x${secret}`);
  const message = { action, rollup, expires: expiry(expires), maxFee: max_fee, nonce };
  const sender = wallet.address.toLowerCase();
  return { secret_key: wallet.privateKey, public_key: wallet.signingKey.compressedPublicKey, signer: sender.slice(2), sender,
    sender_bytes: `ff00${sender.slice(2)}`, text: null, payload: TypedDataEncoder.encode(DOMAIN, TYPES, message).slice(2),
    digest: TypedDataEncoder.hash(DOMAIN, TYPES, message).slice(2), signature: (await wallet.signTypedData(DOMAIN, TYPES, message)).slice(2) };
}

const calls = [];
for (const [tag, scheme] of SCHEMES.entries()) {
  for (const [i, fields] of FIELDS.entries()) {
    const secret = hash(hex(`test key ${scheme} ${i}`));
    const signed = await (scheme === "ethereum" ? signEthereum(secret, fields) : signTezos(scheme, secret, fields));
    const transaction = hex("DSC") + number(VERSION, 1) + number(tag, 1) + signed.signer + number(fields.nonce, 8) + number(fields.expires, 4) +
      number(fields.max_fee, 8) + signed.signature + hex(fields.action);
    calls.push({ scheme, secret, ...fields, ...signed, id: hash(signed.sender_bytes + signed.digest).slice(0, 40), transaction, hash: hash(transaction) });
  }
}
const about = "Written by tests/clients/wallets/make_vectors.js. The keys are for tests only.";
console.log(JSON.stringify({ about, rollup, rollup_bytes: hex(rollupBytes), calls }, null, 1));
