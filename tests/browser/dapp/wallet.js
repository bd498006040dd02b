// An injected Ethereum wallet that signs with ethers. Its user declines while `ethereum.declines` is set. While
// `sessionStorage.walletError` is set, also after a reload, it answers a request for accounts with that code.

import { Wallet } from "ethers";

const listeners = new Set();
const first = new Wallet(`0x${"07".repeat(32)}`); // the same after a reload
let [wallet, address] = [first, first.address];

globalThis.ethereum = {
  declines: false,
  signatures: 0,
  on: (name, listener) => name === "accountsChanged" && listeners.add(listener),
  removeListener: (name, listener) => listeners.delete(listener),

  /** To a new account, or back to the first. A contract wallet that is not deployed yet has no code, and its owner signs. */
  switchTo(kind, isAnnounced) {
    wallet = kind === "first" ? first : Wallet.createRandom();
    address = (kind === "contract" ? Wallet.createRandom() : wallet).address;
    if (isAnnounced) for (const listener of [...listeners]) listener([address]);
    return address.toLowerCase();
  },

  async request({ method, params }) {
    const code = Number(globalThis.sessionStorage.walletError);
    if (method === "eth_requestAccounts" && code) throw { code, message: "Internal JSON-RPC error at https://wallet.invalid" };
    if (method === "eth_requestAccounts") return [address];
    if (method === "eth_getCode") return "0x";
    if (method !== "eth_signTypedData_v4") throw Object.assign(new Error("Unsupported method."), { code: 4200 });
    if (this.declines) throw Object.assign(new Error("User rejected the request."), { code: 4001 });
    this.signatures++;
    const { domain, types, primaryType, message } = JSON.parse(params[1]);
    return wallet.signTypedData(domain, { [primaryType]: types[primaryType] }, message);
  },
};
