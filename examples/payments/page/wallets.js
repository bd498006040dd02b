// The page's throw-away keys, and the browser's Ethereum wallet. The client accepts any of these objects as a signer.

import { InMemorySigner } from "@taquito/signer";
import { PrefixV2, b58Encode } from "@taquito/utils";

/** @param {PrefixV2} prefix */
const throwAwayKey = (prefix) => new InMemorySigner(b58Encode(crypto.getRandomValues(new Uint8Array(32)), prefix));

/** @type {Record<string, import("dsn").Signer>} */
export const keys = {
  tz1: throwAwayKey(PrefixV2.Ed25519Seed),
  tz2: throwAwayKey(PrefixV2.Secp256k1SecretKey),
  tz3: throwAwayKey(PrefixV2.P256SecretKey),
};

/** @param {string} name @returns {import("dsn").Signer} */
export function signerOf(name) {
  const signer = name === "ethereum" ? Reflect.get(window, "ethereum") : keys[name];
  if (!signer) throw new Error("This browser has no Ethereum wallet.");
  return signer;
}

/** Has an Ethereum wallet report each switch of its account. Other signers have no `on`.
 * @param {any} signer @param {(addresses: string[]) => void} listener */
export function followWallet(signer, listener) {
  signer.removeListener?.("accountsChanged", listener);
  signer.on?.("accountsChanged", listener);
}
