// Checks the receiver of a deposit or of an action before anything is signed or sent. A kernel cannot ask other chains, and
// older kernels check less. docs/build/calls.md has the rules, which `dsn` and the Python client share.

import { addressBytes, addressText } from "./address.js";
import { Unreachable } from "./errors.js";
import { Server } from "./server.js";

/** @import { EthereumProvider, Info, RollupOptions } from "./index.js" */

const CANNOT_SIGN = "the receiver cannot sign calls: ";
const NODE_WAIT_MS = 15_000;
// Words of an action that have a checksum.
const ADDRESS = /^(0x[0-9a-fA-F]{40}|(tz[1-57a]|KT1).{33})$/;
// A receiver of this length and prefix is meant as an address. Others may be names that the application knows.
const NEAR_ADDRESS = /^(?=0x|tz[1-57a]|KT1|sr1).{30,50}$/;
// No code, or that of an account with a key that has delegated to a contract (EIP-7702).
const KEY_ACCOUNT_CODE = /^0x(ef0100[0-9a-f]{40})?$/i;
// Written by scripts/fingerprints.py.
const SPELLED_BURN_ADDRESSES = [
  "tz1burnburnburnburnburnburnburjAYjjX",
  "tz1ZZZZZZZZZZZZZZZZZZZZZZZZZZZZNkiRg",
  "0xdead000000000000000042069420694206942069",
  "0xeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee",
  "0xffffffffffffffffffffffffffffffffffffffff",
];
// End of the burn addresses.

/** @param {string} receiver @param {string} problem */
const refuse = (receiver, problem) => new TypeError(`receiver ${receiver}: ${problem}`);

/** Finding a key for a hash that begins with 16 zero bytes takes 2^128 attempts.
 * @param {Uint8Array} bytes */
const isBurnAddress = (bytes) =>
  SPELLED_BURN_ADDRESSES.includes(addressText(bytes)) || (bytes[0] !== 1 && bytes.slice(2, 18).every((byte) => byte === 0));

/** @param {EthereumProvider} provider @param {string} address */
async function isContract(provider, address) {
  let timer;
  const timeout = new Promise((resolve) => (timer = setTimeout(resolve, NODE_WAIT_MS)));
  try {
    const code = await Promise.race([provider.request({ method: "eth_getCode", params: [address.toLowerCase(), "latest"] }), timeout]);
    if (typeof code !== "string" || !code.startsWith("0x")) throw new Unreachable("ethereum: no result for eth_getCode");
    return !KEY_ACCOUNT_CODE.test(code);
  } finally {
    clearTimeout(timer);
  }
}

/** The connection of a browser wallet. Null for a signer that holds its key.
 * @param {any} signer @returns {EthereumProvider | null} */
function providerOf(signer) {
  if (signer?.signingKey || signer?.account?.type === "local") return null;
  if (typeof signer?.request === "function") return signer;
  return typeof signer?.provider?.send === "function" ? { request: ({ method, params }) => signer.provider.send(method, params) } : null;
}

/** A wallet need not answer this question, so its failure counts as no.
 * @param {unknown} signer @param {string} address */
export async function walletSeesContract(signer, address) {
  const provider = address.startsWith("0x") && providerOf(signer);
  return !!provider && isContract(provider, address).catch(() => false);
}

/** For a deposit or a payment.
 * @param {string} receiver @param {Info} info @param {RollupOptions} options @param {unknown} [signer] of the payment */
export async function checkAccount(receiver, info, { anyReceiver, ethereum }, signer) {
  const bytes = addressBytes(receiver, "receiver");
  const scheme = receiver.startsWith("0x") ? "ethereum" : receiver.slice(0, 3);
  if (anyReceiver) return;
  if (info.wallets.length > 0 && !info.wallets.some((name) => name === scheme)) {
    throw refuse(receiver, CANNOT_SIGN + (scheme === "KT1" ? "it is a contract" : "this rollup accepts no wallet of its kind"));
  }
  if (isBurnAddress(bytes)) throw refuse(receiver, `${CANNOT_SIGN}it is a burn address`);
  if (scheme === "ethereum" && (await (ethereum ? isContract(ethereum, receiver) : walletSeesContract(signer, receiver)))) {
    throw refuse(receiver, `${CANNOT_SIGN}it is an Ethereum contract, such as a smart-contract wallet`);
  }
}

/** @param {string} url of an L1 node @param {string} contract @returns {Promise<string>} */
async function defaultTypeOf(url, contract) {
  const path = `/chains/main/blocks/head/context/contracts/${contract}/entrypoints/default`;
  try {
    return await new Server(url, undefined).call(path, (/** @type {any} */ said) => said.prim, NODE_WAIT_MS);
  } catch (failure) {
    // Octez sends it without a body.
    throw String(failure).includes(`${path}: 404 `) ? refuse(contract, "the receiver does not exist on L1") : failure;
  }
}

/** @param {string} receiver @param {string} token or "" for tez @param {Info} info @param {RollupOptions} options */
async function checkPayout(receiver, token, info, { tezos }) {
  const bytes = addressBytes(receiver, "receiver");
  const isFa2 = token !== "" && !token.includes(":ticket:");
  if (bytes[0] > 1) throw refuse(receiver, "the receiver is no address on Tezos");
  if (isBurnAddress(bytes)) throw refuse(receiver, "the receiver is a burn address");
  if (receiver.startsWith("tz5")) throw refuse(receiver, "the receiver is a tz5 account, which Tezos abolishes");
  if (receiver === info.bridge?.contract) throw refuse(receiver, "the receiver is the bridge, which cannot claim");
  if (isFa2 && token.startsWith(receiver)) throw refuse(receiver, "the receiver is the token's own contract");
  const url = tezos?.rpc?.getRpcUrl?.();
  if (bytes[0] !== 1 || (!url && info.rewinds !== undefined)) return; // `dsn dev` has no contracts to ask
  if (!url) throw refuse(receiver, "could not check that this contract can receive: that needs the option tezos");
  // The bridge pays tez and tickets to the default entrypoint. An FA2 token calls no receiver.
  const [found, wanted] = [await defaultTypeOf(url, receiver), token ? "ticket" : "unit"];
  if (!isFa2 && found !== wanted) throw refuse(receiver, `the receiver's default entrypoint takes no ${wanted}`);
}

/** Forcing costs 1 tez, also if the kernel refuses the withdrawal. `readKinds` reads /state/kinds.
 * @param {string} action @param {Info} info @param {RollupOptions} options @param {() => Promise<Uint8Array | null>} readKinds */
export async function checkForced(action, { bridge }, { anyReceiver }, readKinds) {
  const receiver = action.match(/^withdraw(?= ).*? to (tz[7a][0-9a-zA-Z]{33})/)?.[1];
  if (anyReceiver || !receiver || !bridge) return;
  if (!bridge.refunds_all_accounts) throw refuse(receiver, "the rollup's kernel or sequencer predates this kind of account");
  const kind = addressBytes(receiver, "receiver")[1];
  if ((((await readKinds())?.[kind >> 3] ?? 0) >> (kind & 7)) & 1) return;
  throw refuse(receiver, "the kernel has not seen this kind of account on L1 yet, and would refuse the withdrawal; first deposit from such an account");
}

/** The checksum of each address, and the receiver of "pay ... to" and "withdraw ... to".
 * @param {string} action @param {Info} info @param {RollupOptions} options @param {unknown} signer */
export async function checkAction(action, info, options, signer) {
  for (const word of action.split(/[^0-9a-zA-Z]/)) if (ADDRESS.test(word)) addressBytes(word, "action");
  const [, verb, receiver = ""] = action.match(/^(pay|withdraw)(?= ).*? to ([0-9a-zA-Z]*)/) ?? [];
  if (options.anyReceiver || !NEAR_ADDRESS.test(receiver)) return;
  if (verb === "pay") await checkAccount(receiver, info, options, signer);
  else await checkPayout(receiver, action.match(/ of (KT1\w{33}:\S+)/)?.[1] ?? "", info, options);
}
