// The user's Tezos wallet, through octez.connect. Its client talks to relays, so the page loads it only when the user asks to
// connect, or is still connected from an earlier visit.

/** What this page uses of octez.connect's `DAppClient`.
 * @typedef {import("dsn").BeaconClient & Record<"requestPermissions" | "disconnect" | "clearActiveAccount", () => Promise<unknown>>} Client */

// The default of `featuredWallets` names a wallet that octez.connect 4.8.4 no longer lists, and its dialog then fails to open.
const OPTIONS = { name: "Payments", featuredWallets: ["kukai", "temple", "umami", "airgap"] };
const CONNECTED = "payments: the address of the connected Tezos wallet";

export class TezosWallet {
  /** @type {Promise<Client> | undefined} */
  #client;
  #address = localStorage.getItem(CONNECTED) ?? undefined;
  #onChange;

  /** `onChange` runs when the wallet connects, changes its account or disconnects. The wallet and the page's other tabs can
   * cause that too.
   * @param {(isConnected: boolean) => void} onChange */
  constructor(onChange) {
    this.#onChange = onChange;
  }

  /** False if no wallet was connected when the page was left. */
  async reconnect() {
    if (!this.#address) return false;
    this.#follow((await (await this.signer()).getActiveAccount())?.address);
    return this.#address !== undefined;
  }

  /** Opens the pairing dialog, or asks the connected wallet for another account. It never settles if the user closes the dialog. */
  async connect() {
    await (await this.signer()).requestPermissions();
  }

  async disconnect() {
    const client = await this.signer();
    await client.disconnect().catch(() => client.clearActiveAccount()); // it throws if the relay was never reached
  }

  /** DSN's client takes it as a signer. */
  signer() {
    this.#client ??= this.#load().catch((error) => {
      this.#client = undefined;
      throw error;
    });
    return this.#client;
  }

  async #load() {
    // octez.connect expects Node's `Buffer`. It also imports Node's `crypto` without using it, so package.json makes that empty.
    Object.assign(globalThis, { Buffer: (await import("buffer")).default.Buffer });
    // @ts-ignore: DSN's linters do not install this package
    const { BeaconEvent, DAppClient } = await import("@tezos-x/octez.connect-dapp");
    const client = new DAppClient(OPTIONS);
    await client.subscribeToEvent(BeaconEvent.ACTIVE_ACCOUNT_SET,
      (/** @type {{ address: string } | undefined} */ account) => this.#follow(account?.address));
    return client;
  }

  /** @param {string | undefined} address */
  #follow(address) {
    if (address) localStorage.setItem(CONNECTED, address);
    else localStorage.removeItem(CONNECTED);
    if (address === this.#address) return;
    this.#address = address;
    this.#onChange(address !== undefined);
  }
}
