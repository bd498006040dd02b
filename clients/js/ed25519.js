// Ed25519's equation where there is no synchronous library call for it, as in browsers. package.json chooses this file or
// ed25519_node.js, and proof.js checks the rest of a signature.

import { Point } from "@noble/ed25519";
import { sha512 } from "@noble/hashes/sha2.js";
import { bytesToHex, concatBytes } from "@noble/hashes/utils.js";

const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

/** @param {Uint8Array} data */
const number = (data) => BigInt(`0x${bytesToHex(Uint8Array.from(data).reverse())}`);

/** R = S * BASE - k * A, byte for byte. The library's own `verify` multiplies by the cofactor, whatever its options say, and so takes
 * signatures that the members refuse.
 * @param {Uint8Array} message @param {Uint8Array} signature @param {Uint8Array} key */
export function equationHolds(message, signature, key) {
  const r = signature.slice(0, 32);
  const s = number(signature.slice(32));
  const k = number(sha512(concatBytes(r, key, message))) % ORDER;
  try {
    return s < ORDER && bytesToHex(Point.BASE.multiply(s, false).add(Point.fromBytes(key).negate().multiply(k, false)).toBytes()) === bytesToHex(r);
  } catch {
    return false; // the key is no point
  }
}
