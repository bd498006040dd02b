// Gives the signers of Taquito, Beacon, ethers and viem, and injected Ethereum wallets, one interface. It recognizes them by
// their methods, so the package depends on none of these libraries.

import { blake2b } from "@noble/hashes/blake2.js";
import { concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { addressBytes, addressText, readBase58 } from "./address.js";
import { badArgument, textArgument } from "./arguments.js";
import { SCHEMES, payloadOf, typedDataOf } from "./call.js";
import { DsnError } from "./errors.js";
import { walletSeesContract } from "./receivers.js";

/** @typedef {import("./call.js").Call} Call */

/** `key` is the field "signer" of the transaction.
 * @typedef {{ scheme: import("./index.js").Scheme, key: Uint8Array, address: string,
 *   sign: (call: Call) => Promise<Uint8Array> }} Account */

/** The base58 prefixes of tz1, tz2 and tz3, in hex. */
const TEZOS_CURVES = [
  { key: "0d0f25d9", keySize: 32, signature: "09f5cd8612" },
  { key: "03fee256", keySize: 33, signature: "0d7365133f" },
  { key: "03b28b7f", keySize: 33, signature: "36f02c34" },
];
const GENERIC_SIGNATURE = "04822b";
const DOMAIN_TYPE = [{ name: "name", type: "string" }, { name: "version", type: "string" }];

/** A user's refusal in EIP-1193 and viem, WalletConnect, ethers, and twice in octez.connect. */
const DECLINED_CODES = [4001, 5000, "ACTION_REJECTED", "ABORTED_ERROR", "NOT_GRANTED_ERROR"];
const CAUSES_MAX = 8; // a chain of causes can be a cycle

/** The client passes a wallet's error on with its fields, because programs may test them.
 * @param {any} error */
export function wasDeclined(error) {
  for (let depth = 0; error && depth < CAUSES_MAX; depth++, error = error.cause) {
    // Beacon's error classes have their type only in the message.
    const codes = [error.code, error.errorType, /^\[(\w+)\]:/.exec(error.message)?.[1]];
    if (!(error instanceof DsnError) && codes.some((code) => DECLINED_CODES.includes(code))) return true;
  }
  return false;
}

/** octez.connect rejects with the wallet's response, which is no Error and has no message.
 * @param {any} failure @returns {never} */
function throwWithMessage(failure) {
  if (typeof failure?.errorType !== "string" || failure.message) throw failure;
  const message = wasDeclined(failure) ? "the user declined in the wallet" : `the wallet answered ${failure.errorType}`;
  throw Object.assign(new Error(), failure, { message });
}

/** @param {unknown} publicKey @param {(payload: string) => Promise<unknown>} signPayload @returns {Account} */
function tezosAccount(publicKey, signPayload) {
  for (const [tag, curve] of TEZOS_CURVES.entries()) {
    const key = readBase58(publicKey, curve.key, curve.keySize);
    if (!key) continue;
    const address = addressText(concatBytes(Uint8Array.of(0, tag), blake2b(key, { dkLen: 20 })));
    return { scheme: SCHEMES[tag], key, address, async sign(call) {
      const text = await signPayload(payloadOf(call));
      const signature = readBase58(text, curve.signature, 64) ?? readBase58(text, GENERIC_SIGNATURE, 64);
      if (!signature) throw badArgument("signer", `a ${SCHEMES[tag]} signature`, text);
      return signature;
    } };
  }
  throw badArgument("signer", "a connected account with a tz1, tz2 or tz3 public key", publicKey);
}

/** @param {unknown} address @param {(data: ReturnType<typeof typedDataOf>) => Promise<unknown>} signTypedData
 * @returns {Account} */
function ethereumAccount(address, signTypedData) {
  const bytes = addressBytes(textArgument("signer", address, /^0x[0-9a-fA-F]{40}$/, "a connected Ethereum account").toLowerCase());
  return { scheme: "ethereum", key: bytes.slice(2), address: addressText(bytes), async sign(call) {
    const text = textArgument("signer", await signTypedData(typedDataOf(call)), /^0x[0-9a-fA-F]{130}$/, "a signature of 65 bytes; a smart-contract wallet (EIP-1271) cannot sign calls");
    return hexToBytes(text.slice(2));
  } };
}

/** @param {any} client */
async function beaconAccount(client) {
  const active = await client.getActiveAccount();
  return tezosAccount(active?.publicKey, async (payload) =>
    (await Promise.resolve(client.requestSignPayload({ signingType: "micheline", payload, sourceAddress: active.address }))
      .catch(throwWithMessage)).signature);
}

/** @param {any} provider of EIP-1193 */
async function injectedAccount(provider) {
  const [address] = await provider.request({ method: "eth_requestAccounts" });
  return ethereumAccount(address, (data) => {
    const whole = { ...data, types: { EIP712Domain: DOMAIN_TYPE, ...data.types } };
    const json = JSON.stringify(whole, (_, value) => (typeof value === "bigint" ? String(value) : value));
    return provider.request({ method: "eth_signTypedData_v4", params: [address, json] });
  });
}

/** Asks the signer each time, because a wallet's user can switch accounts.
 * @param {any} signer @returns {Promise<Account>} */
export async function accountOf(signer) {
  /** @param {string[]} names */
  const has = (...names) => names.every((name) => typeof signer?.[name] === "function");

  if (has("publicKey", "sign")) {
    return tezosAccount(await signer.publicKey(), async (payload) => (await signer.sign(payload)).prefixSig);
  }
  if (has("getActiveAccount", "requestSignPayload")) return beaconAccount(signer);
  if (signer?.client?.requestSignPayload) return beaconAccount(signer.client);
  if (has("getAddress", "signTypedData")) {
    return ethereumAccount(await signer.getAddress(), ({ domain, types, message }) => signer.signTypedData(domain, types, message));
  }
  if (has("requestAddresses", "signTypedData")) {
    const account = signer.account ?? (await signer.requestAddresses())[0];
    return ethereumAccount(account?.address ?? account, (data) => signer.signTypedData({ ...data, account }));
  }
  if (has("request")) return injectedAccount(signer);
  if (has("signTypedData")) return ethereumAccount(signer.address, (data) => signer.signTypedData(data));
  // A string here is probably a secret key, so the error does not quote it.
  throw new TypeError("signer: expected a signer of Taquito, Beacon, ethers or viem, or an EIP-1193 provider");
}

/** @param {import("./index.js").Signer} signer */
export async function addressOf(signer) {
  const { address } = await accountOf(signer);
  if (!(await walletSeesContract(signer, address))) return address;
  throw new TypeError(`signer: ${address} is a smart-contract wallet (EIP-1271), which cannot sign calls; what it receives is lost`);
}
