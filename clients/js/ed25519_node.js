// Ed25519's equation by Node's OpenSSL, which has no cofactor and refuses a large S. proof.js checks the rest of a signature.

import { createPublicKey, verify } from "node:crypto";

const KEYS_MAX = 256;
/** @type {Map<string, import("node:crypto").KeyObject>} The members' keys come again and again. */
const keys = new Map();

/** @param {Uint8Array} message @param {Uint8Array} signature @param {Uint8Array} key */
export function equationHolds(message, signature, key) {
  const x = Buffer.from(key).toString("base64url");
  const parsed = keys.get(x) ?? createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", x } });
  if (keys.size >= KEYS_MAX) keys.clear();
  keys.set(x, parsed);
  return verify(null, message, parsed, signature);
}
