// A Tezos wallet inside the page: octez.connect's own wallet client, with two keys of Taquito. Each request waits in
// `wallet.requests` until the test answers it as the wallet's user.

import { InMemorySigner } from "@taquito/signer";
import { PrefixV2, b58Encode } from "@taquito/utils";
import { BeaconErrorType, BeaconMessageType, LocalStorage, Serializer, WalletClient } from "@tezos-x/octez.connect-wallet";
import { Buffer } from "buffer";

// The rule by which Temple and Kukai show a payload as text.
const MESSAGE = new RegExp(`^0501[a-f0-9]{8}(${Buffer.from("Tezos Signed Message: ").toString("hex")}[a-f0-9]*)$`);
const keys = [PrefixV2.Ed25519Seed, PrefixV2.Secp256k1SecretKey].map((prefix) =>
  new InMemorySigner(b58Encode(new Uint8Array(32).fill(7), prefix)));

async function signerOf(address) {
  const addresses = await Promise.all(keys.map((key) => key.publicKeyHash()));
  return keys[addresses.indexOf(address)];
}

async function responseTo({ type, network, scopes, signingType, payload, sourceAddress }, account) {
  if (type === BeaconMessageType.PermissionRequest) {
    return { type: BeaconMessageType.PermissionResponse, network, scopes, publicKey: await keys[account].publicKey() };
  }
  const { prefixSig } = await (await signerOf(sourceAddress)).sign(payload);
  return { type: BeaconMessageType.SignPayloadResponse, signingType, signature: prefixSig };
}

class Wallet {
  requests = [];
  #client;

  /** Its pairings survive a reload, apart from the page's own. */
  async start(matrixNodes) {
    this.#client = new WalletClient({ name: "Test wallet", storage: new LocalStorage("wallet"), matrixNodes });
    await this.#client.init();
    await this.#client.connect((request) => this.requests.push(request));
    return Promise.all(keys.map((key) => key.publicKeyHash()));
  }

  /** With the content of the dialog's QR code. */
  async pair(code) {
    await this.#client.addPeer(await new Serializer().deserialize(code));
  }

  /** What the user reads of the first request. */
  shown() {
    const [{ type, appMetadata, payload }] = this.requests;
    if (type === BeaconMessageType.PermissionRequest) return `Connect to ${appMetadata.name}`;
    return MESSAGE.test(payload) ? Buffer.from(MESSAGE.exec(payload)[1], "hex").toString() : payload;
  }

  async accept(account) {
    const request = this.requests.shift();
    await this.#client.respond({ id: request.id, ...(await responseTo(request, account)) });
  }

  async decline() {
    await this.#client.respond({ id: this.requests.shift().id, type: BeaconMessageType.Error, errorType: BeaconErrorType.ABORTED_ERROR });
  }

  /** As a message of version 2, because the dApp client cannot read what the wallet client sends as version 3. */
  async disconnect() {
    for (const peer of await this.#client.getPeers()) await this.#client.removePeer({ ...peer, version: "2" }, true);
  }
}

Object.assign(globalThis, { Buffer, wallet: new Wallet() });
