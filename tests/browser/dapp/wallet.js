// An injected Ethereum wallet that signs with ethers. Its user declines while `ethereum.declines` is set.

import { Wallet } from "ethers";

const wallet = Wallet.createRandom();

globalThis.ethereum = {
  declines: false,
  async request({ method, params }) {
    if (method === "eth_requestAccounts") return [wallet.address];
    if (method !== "eth_signTypedData_v4" || this.declines) throw new Error("User rejected the request.");
    const { domain, types, primaryType, message } = JSON.parse(params[1]);
    return wallet.signTypedData(domain, { [primaryType]: types[primaryType] }, message);
  },
};
