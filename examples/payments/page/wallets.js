// The page's throw-away keys, and the browser's Ethereum wallet. The client accepts any of these objects as a signer.

import { InMemorySigner } from "@taquito/signer";
import { PrefixV2, b58Encode } from "@taquito/utils";
import { Problem } from "./problems.js";

/** The browser keeps it unencrypted, so it is only for trying the page.
 * @param {string} name @param {PrefixV2} prefix */
function throwAwayKey(name, prefix) {
  const item = `payments: the throw-away ${name} key`;
  const key = localStorage.getItem(item) ?? b58Encode(crypto.getRandomValues(new Uint8Array(32)), prefix);
  localStorage.setItem(item, key);
  return new InMemorySigner(key);
}

/** @type {Record<string, import("dsn").Signer>} */
export const keys = {
  tz1: throwAwayKey("tz1", PrefixV2.Ed25519Seed),
  tz2: throwAwayKey("tz2", PrefixV2.Secp256k1SecretKey),
  tz3: throwAwayKey("tz3", PrefixV2.P256SecretKey),
};

/** @param {string} name @returns {import("dsn").Signer} */
export function signerOf(name) {
  const signer = name === "ethereum" ? Reflect.get(window, "ethereum") : keys[name];
  if (!signer) throw new Problem("This browser has no Ethereum wallet.");
  return signer;
}

/** Has an Ethereum wallet report each switch of its account. Other signers have no `on`.
 * @param {any} signer @param {(addresses: string[]) => void} listener */
export function followWallet(signer, listener) {
  signer.removeListener?.("accountsChanged", listener);
  signer.on?.("accountsChanged", listener);
}
