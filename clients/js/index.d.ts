/** Client of a DSN network: submit transactions, find them, follow pre-blocks, verify proofs. docs/build/clients.md shows how. All
 * times are milliseconds; those of the network since 1970. A wait can be `Infinity`. An unknown option is a `TypeError`. */

/** `urls` are those of observers: one is enough, and each further one is asked when those before it fail. An
 * argument of a wrong type is a `TypeError`. */
export class Network {
  constructor(urls: string | string[], options?: { token?: string; /** for one exchange */ timeoutMs?: number;
    /** observers and proofs of another one are refused; default: 0 */ namespace?: number });

  /** Resolves when the transaction is ordered. After an uncertain answer it is resent in a way that cannot run it twice.
   * After `waitMs` that is `Unsure`, and the next call with these bytes continues. */
  submit(transaction: string | Uint8Array, options?: { waitMs?: number; newCopy?: boolean }): Promise<Receipt>;

  /** Its places in the pre-blocks after index `after`; in the first of those, from `position` on. `Refused` (404) when no
   * observer has one: with `waitMs`, only after so long. */
  find(hash: string, options?: { waitMs?: number; after?: number; position?: number }): Promise<Transaction>;

  /** Of its first place after pre-block `after`. To hand on, or to keep: what `verifyProof` checks. It omits the
   * handovers that lead to `knownEpoch`, so its verifier must have those as `known`. */
  proof(hash: string, options?: { waitMs?: number; after?: number; knownEpoch?: number }): Promise<Proof>;

  /** That a transaction was ordered after pre-block `after`, without trust in any observer. It fetches the headers that
   * link a proof of an ended epoch to the known handover; with `strict` false, only if retired keys could have forged it.
   * The handovers that it has verified are not fetched again. */
  verify(hash: string, committee: Committee | Uint8Array, options?: { waitMs?: number; known?: Uint8Array; after?: number; strict?: boolean }): Promise<Proven>;

  /** Every pre-block behind the one with index `after` (0: all), each once, and then the new ones as they come; it does not end
   * by itself. While observers fail it goes on with others: an error when all did for `patienceMs`. Refused (409 wrong_chain)
   * when their chain lacks the last pre-block given, or pre-block `after` with this `digest`. `close()` and `signal` end
   * the loop, also one that waits. */
  follow(after?: number, options?: { patienceMs?: number; digest?: string; signal?: AbortSignal }):
    AsyncGenerator<PreBlock, never, void> & { close(): void };
}

export interface Receipt {
  /** BLAKE2b-256 of the transaction. */
  hash: string;
  /** The index of the one that it is in. */
  preblock: number;
  /** Whether a wrapped kernel's guest has read all its messages. Absent where that is unknown. */
  hasRead?: boolean;
  /** Whether a kernel's wrapper has dropped it, so that it had no effect. Absent where that is unknown. */
  dropped?: boolean;
}

export interface Transaction {
  hash: string;
  size: number;
  /** Null for large ones: a proof has them. */
  data: Uint8Array | null;
  /** One for each submission. */
  places: Place[];
  /** Null: these are all places. Else there are over 10,000, and `find(hash, next)` gives the following ones. */
  next: { after: number; position: number } | null;
}

export interface Place {
  preblock: number;
  /** In the pre-block, from 0. */
  position: number;
  timestamp: number;
  /** By the rollup; null: not yet. */
  applied: Level | null;
  /** For good. */
  finalized: Level | null;
}

export interface Level {
  level: number;
  /** When the observer learnt of it. */
  seen: number;
}

export interface PreBlock {
  index: number;
  digest: string;
  timestamp: number;
  transactions: Uint8Array[];
}

/** As in the first committee.json. */
export interface Committee {
  network: string;
  epoch: number;
  authorities: { name: string; key: string; stake: number }[];
}

/** Bytes are hex. */
export interface Proof {
  transaction: string;
  batch: number;
  offset: number;
  headers: string[];
  certificate: string;
  pages: string[];
  handovers?: string;
}

export interface Proven {
  transaction: Uint8Array;
  hash: string;
  preblock: number;
  /** The transaction is the `offset`-th of the pre-block's `batch`-th batch, both from 0. */
  batch: number;
  offset: number;
  timestamp: number;
  /** Its epoch has ended and nothing links it to the handover. */
  retired: boolean;
}

/** Throws a `ProofError` that says what does not hold. `known`: committee.json.handovers; a committee proves nothing behind
 * its known end. A proof that retired keys could have forged is refused, unless `trustRetiredKeys` is set. `strict` refuses
 * every proof that would be `retired`. `proof` and `committee` may be the bytes of their files. */
export function verifyProof(proof: Proof | Uint8Array, committee: Committee | Uint8Array, known?: Uint8Array,
  options?: { strict?: boolean; trustRetiredKeys?: boolean; /** that the proof must belong to; default: 0 */ namespace?: number }): Proven;

export class ProofError extends Error {}

/** What can go wrong with a call. */
export class DsnError extends Error {
  /** The signed bytes, if `Rollup.call`, `send` or `force` failed after it had them. Send them again; do not sign again. */
  transaction?: Uint8Array;
}

/** No answer, or none that makes sense: says from where, and why. */
export class Unreachable extends DsnError {}

/** An observer answered, and said no. */
export class Refused extends DsnError {
  status: number;
  code: string;
  /** How long to wait before trying again, if the observer named a time. */
  retryAfterMs?: number;
}

/** A transaction was sent, and nobody said what became of it. Look for `hash`, or give it to the same client again. */
export class Unsure extends DsnError {
  hash: string;
}

/** One endpoint's admission check refused one copy of a call. Another copy may have run, or may still run, so this allows no new
 * signature: ask `callStatus`. */
export class Rejected extends DsnError {
  outcome: Outcome;
  transaction: Uint8Array;
}

/** The store has this id for a call with another action or sender. Nothing was signed. */
export class IdInUse extends DsnError {
  id: string;
  action: string;
  sender: string;
}

/** A rollup with wallet calls. One URL of an observer or sequencer is enough; the others are tried when it fails. Its reads
 * reflect every outcome that it has returned. docs/build/clients.md is the manual. */
export class Rollup {
  constructor(urls: string | string[], options?: RollupOptions);

  info(options?: Wait): Promise<Info>;

  /** Signs once, then `send`s. A call that failed in the application resolves too: check `status`. With an `id`, it can be
   * repeated after any result or error, and is applied at most once. */
  call(signer: Signer, action: string, options?: PaymentOptions): Promise<Outcome>;

  /** This rollup's calls with an id whose final result the application has not been told, oldest first. */
  pendingCalls(options?: Wait): Promise<PendingCall[]>;

  /** Sends the stored call again unless it has run, and never signs. Resolves once it has an outcome, with `final` a final one, or
   * can never run. Null if the store lacks the id. Throws `Unsure` after `waitMs`, and `Rejected` as `send` does. */
  resumeCall(id: string, options?: { final?: boolean } & Wait): Promise<CallStatus | null>;

  /** Removes the stored call, so that the id pays again. False if the store lacks the id. Throws while the call is pending, unless the
   * rollup refuses it for its `lifetime`. */
  forgetCall(id: string, options?: Wait): Promise<boolean>;

  /** A new call, for `send` or `force`. Store the bytes first if the program must survive a crash. */
  sign(signer: Signer, action: string, options?: CallOptions & Wait): Promise<Uint8Array>;

  /** Sends a signed call, as bytes or hex, until it has the outcome. Sending it again gives the same outcome. Throws `Rejected`
   * if the admission check refused it, and `Unsure` if it may have been ordered. No error allows a new signature. */
  send(transaction: Uint8Array | string, options?: Wait): Promise<Outcome>;

  /** What became of a signed call. Waits while it is pending, and sends no copy to be ordered. */
  callStatus(transaction: Uint8Array | string, options?: Wait): Promise<CallStatus>;

  /** What the call would do now. Nothing is signed or ordered. */
  dryRun(signer: Signer, action: string, options?: CallOptions & Wait): Promise<Outcome>;

  /** Has the signer sign once, and the rollup verify that in a dry run. Resolves with its address. Call it before the first
   * deposit to a browser wallet, because a smart-contract wallet can receive but never sign. */
  checkSigner(signer: Signer, options?: Wait): Promise<string>;

  /** By a transaction's hash, `item-N`, `withdrawal-N`, `end-N` or `timer-N-K`. Throws `Refused` (404) if it is unknown
   * after `waitMs`, and `Unreachable` if `final` is set and it is not final by then. */
  outcome(id: string, options?: { final?: boolean } & Wait): Promise<Outcome>;

  state(path: string, options?: StateOptions): Promise<State>;

  /** What the application's `state_get_u64(name, key)` returns. A key that is text is an address. */
  stateU64(name: string, key?: string | Uint8Array, options?: StateOptions): Promise<bigint>;

  /** The same for an amount of a token, which has 16 bytes. */
  stateAmount(name: string, key?: string | Uint8Array, options?: StateOptions): Promise<bigint>;

  /** The application's tables, with their fields and numbers of rows. */
  tables(options?: StateOptions): Promise<TableInfo[]>;

  /** Sends no request. A read throws `Refused` (404 no_table) if the application has no such table. */
  table<Key = Fields, Value = Fields>(name: string): Table<Key, Value>;

  /** A page of the outcomes that name an account, newest first. */
  history(account: string, options?: HistoryOptions): Promise<Page>;

  /** Resolves when the stream is connected, so it misses no later call. It reconnects until it is closed. A new network at
   * the URL ends it with `Refused` (409 wrong_rollup). */
  events(options?: EventOptions): Promise<Stream>;

  /** Sends the operation to L1 once. Resolves with the outcome of this payer's next deposit of this amount to this receiver. */
  deposit(receiver: string, mutez: bigint | number, options?: Wait): Promise<Outcome>;

  /** The same for a token, in its smallest unit. It costs 0.1 tez. On Tezos, pass an FA2 token as text and a ticket as an object. */
  depositToken(receiver: string, token: string | Ticket, amount: bigint | number, options?: Wait): Promise<Outcome>;

  /** Sends signed bytes through L1 once, for 1 tez. Resolves with the outcome of the copy that ran, this one or another. */
  force(transaction: Uint8Array | string, options?: Wait): Promise<Outcome>;

  /** Asks `tezos` whether the bridge has DSN's code and started empty. A deposit throws if not, or if that is unknown. */
  inspectBridge(): Promise<Origination>;

  /** How far `withdrawal-N` has come. */
  withdrawal(id: string): Promise<Withdrawal>;

  /** Waits until the withdrawal is executable, and executes its message unless someone has. The contract then holds the tez
   * or tokens for `claim`. */
  executeWithdrawal(id: string, options?: Wait): Promise<Withdrawal>;

  /** Has the contract pay an address all its executed withdrawals of tez, or of this token. */
  claim(owner: string, token?: string | null): Promise<void>;
}

/** The reads of `Rollup`, at the URLs of Octez rollup nodes or dsn-rollup. They give the state at L1's head, or with `final` that
 * of the finalized block. It also finds a value of `state_put` that has moved to a table. */
export class NodeReader {
  constructor(urls: string | string[], options?: Pick<RollupOptions, "address" | "token" | "timeoutMs">);
  state: Rollup["state"];
  stateU64: Rollup["stateU64"];
  stateAmount: Rollup["stateAmount"];
  tables: Rollup["tables"];
  table: Rollup["table"];
}

/** An unknown option, and a key that does not fit the table, are a `TypeError`. */
export interface Table<Key = Fields, Value = Fields> {
  readonly name: string;

  /** Null if there is no such row. */
  get(key: KeyArgument<Key>, options?: StateOptions): Promise<Row<Key, Value> | null>;

  /** Rows of one state. For the next ones, pass the page's `cursor` with the same other options. `limit` is 1 to 1,000, and by
   * default 100. A cursor from before a change of the chain is `Refused` (409 wrong_chain). */
  page(options?: RangeOptions<Key> & { limit?: number; cursor?: string | null }): Promise<RowPage<Key, Value>>;

  /** Each key of the range once, in order. Later rows can be of a later state. `waitMs` is for each page. */
  scan(options?: RangeOptions<Key> & { pageSize?: number }): AsyncGenerator<Row<Key, Value>, void, void>;

  /** The pages of `scan`, at least one. Each names the `preblock` of its state, which never falls. */
  pages(options?: RangeOptions<Key> & { pageSize?: number }): AsyncGenerator<RowPage<Key, Value>, void, void>;

  /** Reads every row if their number is unknown, because some have not moved yet. */
  count(options?: StateOptions): Promise<number>;
}

/** Whole numbers, mutez and times in ms are a bigint. A number with decimals is a string, such as "1.500000". */
export type FieldValue = bigint | string | boolean | Uint8Array;

/** Reading a field that the table lacks is a `TypeError`. `{ ...fields }` is a plain object. */
export type Fields = Record<string, FieldValue>;

/** One field, a list of fields, or fields by name. A number must be a safe integer. */
export type KeyArgument<Key = Fields> = FieldValue | number | (FieldValue | number)[] | { [Name in keyof Key]?: FieldValue | number };

/** Each of the first three has the first fields of a key. Both bounds are included. */
export interface RangeOptions<Key = Fields> extends StateOptions {
  prefix?: KeyArgument<Key>;
  low?: KeyArgument<Key>;
  high?: KeyArgument<Key>;
  descending?: boolean;
}

export interface Row<Key = Fields, Value = Fields> {
  key: Key;
  value: Value;
}

export interface RowChange {
  table: string;
  /** Null: the table has lost all its rows. */
  key: Fields | null;
  /** Null: the row is deleted. */
  value: Fields | null;
}

export interface RowPage<Key = Fields, Value = Fields> {
  rows: Row<Key, Value>[];
  /** Of the next page; null after the last one. A page before that can be short or empty. */
  cursor: string | null;
  preblock: number;
  /** In which `preblock` counts. Null from a rollup node. */
  history: string | null;
  finality: "optimistic" | "final";
}

export interface TableInfo {
  name: string;
  key: Field[];
  value: Field[];
  /** Null while rows may still be at the paths of `state_put`. */
  rows: number | null;
}

export interface Field {
  name: string;
  /** As declared: "u64.6". */
  type: string;
  /** The type without decimals or size: "u64", "text". */
  kind: string;
  /** In bytes. */
  size: number;
  decimals: number;
}

/** The signer's account, as outcomes name it. An Ethereum address is in lower case. Throws if the wallet shows code there. */
export function addressOf(signer: Signer): Promise<string>;

/** The key in the content of a key file, as Taquito's `InMemorySigner` takes it. */
export function secretKeyOf(content: string | Uint8Array): string;

/** The 22 bytes of a tz, KT1 or 0x address in a rollup's state. */
export function addressBytes(address: string): Uint8Array;

/** The text of an FA2 token: `KT1...:7`. */
export function fa2Token(contract: string, tokenId: bigint | number): string;

/** The text of a ticket: `KT1...:ticket:HEX`. */
export function ticketToken(ticket: Ticket): string;

/** The 41 bytes of a token in a rollup's state, and the inverse. */
export function tokenBytes(token: string): Uint8Array;
export function tokenText(bytes: Uint8Array): string;

/** A ticket of FA2.1. Its contents are `Pair tokenId metadata`, of the type `pair nat (option bytes)`. */
export interface Ticket {
  ticketer: string;
  tokenId: bigint | number;
  /** Bytes or hex. The default is `None`. */
  metadata?: Uint8Array | string | null;
}

export interface RollupOptions {
  token?: string;
  /** For one exchange. The default is 15,000. */
  timeoutMs?: number;
  /** Sends the bridge's operations to Tezos. Those that pay also need `address` and `bridge`. Without it they go to the local rollup
   * node, as under `dsn dev`. */
  tezos?: Toolkit;
  /** The default is the one that the observer publishes. */
  rollupNodeUrl?: string;
  /** The rollup's `sr1...`. No answer of another rollup counts. The default is that of the first URL that answers. */
  address?: string;
  /** The bridge's `KT1...`. Nothing is signed or deposited if the URL names another. */
  bridge?: string;
  /** Tells whether a 0x receiver is a contract. The default for a payment is the signer's wallet. */
  ethereum?: EthereumProvider;
  /** Allows a receiver that cannot sign or be paid. Checksums are still checked. */
  anyReceiver?: boolean;
  /** Deposits although the bridge's contract does not have DSN's code. */
  allowForeignBridge?: boolean;
  /** Deposits although only listed stakers can defend the rollup. */
  allowWhitelist?: boolean;
  /** Deposits although the rollup is halted. */
  allowHalted?: boolean;
  /** Deposits although a new kernel or new settings are announced. */
  allowPendingUpgrade?: boolean;
  /** The tz address that pays on the local L1, without `tezos`. */
  localSource?: string;
  /** Keeps the calls that have an id. The default in a browser is IndexedDB. Node.js has none: see `FileStore` in "dsn/file-store". */
  store?: CallStore;
  /** For how long an id is remembered after its last result. The default is 30 days. */
  storeKeepMs?: number;
  /** With so many calls in the store, a new id is refused. The default is 100,000. */
  storeCallsMax?: number;
}

/** Texts by key. Null stands for an absent one. */
export interface CallStore {
  get(key: string): Promise<string | null>;
  /** Stores `next` only if the key has `expected`, and says whether it did. It must be atomic among all users of the store, and
   * durable when it resolves. */
  swap(key: string, expected: string | null, next: string | null): Promise<boolean>;
  keys(): Promise<string[]>;
}

export interface PaymentOptions extends CallOptions, Wait {
  /** 1 to 256 characters that name this payment, such as an order's number. */
  id?: string;
  /** Called before the signed call is sent. */
  onSigned?: () => void;
}

export interface PendingCall {
  id: string;
  action: string;
  sender: string;
  transaction: Uint8Array;
  /** When it was signed. */
  created: number;
  /** What `call` or `resumeCall` has last said about it. That was not final. A damaged record is "unreadable", with an empty action,
   * sender and transaction. */
  last: "applied" | "failed" | "rejected" | "unreadable" | null;
}

/** Of EIP-1193, such as `window.ethereum` or a viem client. */
export interface EthereumProvider {
  request(request: any): Promise<unknown>;
}

export interface Wait {
  /** For the whole method with its retries. The default is a minute; 10 s for `info`, and five minutes for the bridge. */
  waitMs?: number;
}

export interface CallOptions {
  /** The default pays for the call's bytes and ten million steps. */
  maxFee?: bigint | number;
  /** The default is ten minutes from now, by the sequencer's clock. Only `force` takes a call that never expires. */
  expires?: Date | "never";
}

export interface StateOptions extends Wait {
  final?: boolean;
  /** The state has at least this pre-block. The default is that of the newest outcome returned. */
  after?: number;
  /** Of the state or page that gave `after`. Another chain is then `Refused` (409 wrong_chain). Not for a `NodeReader`. */
  history?: string | null;
}

export interface HistoryOptions extends Wait {
  /** 1 to 1,000. The default is 100. */
  limit?: number;
  /** The `cursor` of the previous page. */
  before?: string | null;
}

export interface Page {
  outcomes: Outcome[];
  /** Of the next page; null after the last one. A page before that can be short or empty. */
  cursor: string | null;
  /** The server may lack outcomes before this pre-block. */
  complete_from: number | null;
}

export interface EventOptions {
  account?: string;
  event?: string;
  kind?: Outcome["kind"];
  token?: string;
  /** Each outcome has the `rows` of tables that it has changed. */
  rows?: boolean;
  /** A cursor or a pre-block's index. The default is the present. */
  after?: string | number;
  /** Of the state or page that gave that index. Another chain is then `Refused` (409 wrong_chain). */
  history?: string | null;
  /** The stream fails when no URL has answered for so long. By default it never does. */
  patienceMs?: number;
  /** Called at each change, from the first attempt on. */
  onStatus?: (status: "online" | "offline", cause?: DsnError) => void;
  /** Closes the stream, also before it is connected. */
  signal?: AbortSignal;
}

export type Scheme = "tz1" | "tz2" | "tz3" | "ethereum";

/** A Taquito signer; a Beacon `DAppClient` or Taquito's `BeaconWallet`; a signer of ethers 6; a viem account or wallet client;
 * or an EIP-1193 provider such as `window.ethereum`. */
export type Signer =
  | { publicKey(): Promise<string>; sign(payload: string): Promise<{ prefixSig: string }> }
  | BeaconClient
  | { client: BeaconClient }
  | { signTypedData(...parameters: any[]): Promise<string> }
  | { request(request: any): Promise<unknown> };

export interface BeaconClient {
  getActiveAccount(): Promise<{ address: string; publicKey?: string } | undefined>;
  requestSignPayload(request: any): Promise<{ signature: string }>;
}

/** The part of Taquito's `TezosToolkit` that the client uses. */
export interface Toolkit {
  wallet: {
    transfer(parameters: any): { send(): Promise<WalletOperation> };
    batch(transfers: any[]): { send(): Promise<WalletOperation> };
    pkh(options: { forceRefetch: boolean }): Promise<string>;
  };
  rpc: {
    getEntrypoints(contract: string): Promise<{ entrypoints: Record<string, unknown> }>;
    getRpcUrl?(): string;
    getScript?(contract: string): Promise<{ code: unknown }>;
    getBalance?(contract: string, options: { block: string }): Promise<unknown>;
    getBlockHeader?(): Promise<{ level: number }>;
    getBlock?(options: { block: string }): Promise<{ operations: any[][] }>;
  };
  signer?: { publicKeyHash(): Promise<string> };
  contract: { smartRollupExecuteOutboxMessage(parameters: any): Promise<{ confirmation(count: number): Promise<unknown> }> };
}

/** `empty` is version 4 of DSN's bridge, which always starts with empty storage. Any other code is `foreign`. `reason` is one line for the user. */
export interface Origination {
  verdict: "empty" | "planted" | "foreign" | "unknown";
  reason: string;
  /** L1 has the contract, and each request for its code failed. */
  isUnanswered?: boolean;
}

export interface WalletOperation {
  opHash: string;
  confirmation(count: number): Promise<unknown>;
  status(): Promise<string>;
}

/** A change that can take the deposits. Only an exit that L1 has before the level `notice_ends` completes first. */
export interface Announcement {
  kind: "kernel" | "settings";
  kernel: string | null;
  state: "notice" | "exits" | "ready";
  notice_ends: number | null;
  seconds_left: number;
  lapses: number | null;
}

/** Why a rollup runs no ordered transaction. */
export interface Halt {
  cause: "upgrade" | "clock" | "handover";
  reason: string;
  /** Whether a withdrawal that is forced through L1 runs. */
  exits_work: boolean;
  /** When a halt by the clock ends. */
  until_ms: number | null;
}

/** The answer of `GET /v1/rollup`: docs/reference/http.md. */
export interface Info {
  address: string;
  preblock: number;
  finalized: number;
  time_ms: number;
  /** Only on `dsn dev`, where `time_ms` can jump. It counts the runs of `dsn rewind`. */
  rewinds?: number;
  outcomes: boolean;
  /** True if the kernel is wrapped. It then has neither outcomes, wallets nor DSN's bridge. */
  wrapped?: boolean;
  wrapper_version?: number;
  complete_from: number | null;
  wallets: Scheme[];
  /** The versions of calls that the rollup takes. */
  call_versions: number[];
  fees: { call: string; byte: string; million_steps: string };
  surcharges: Record<Scheme | "refund", string>;
  /** How to show fees, and these `fields` of events. Null or absent if the application names no unit. */
  unit?: { name: string; decimals: number; fields: string[] } | null;
  /** Null if the server does not know. */
  announcements: Announcement[] | null;
  halt: Halt | null;
  bridge: {
    contract: string;
    items: number;
    /** The level of L1's head, and the items of the finalized block. */
    level: number;
    final_items: number;
    applied: number;
    locked: string;
    withdrawals: number;
    /** Null if the kernel takes no tokens. */
    tokens: { token: string; locked: string }[] | null;
    /** True if the kernel also refunds tza accounts, and the other kinds above tz5. */
    refunds_all_accounts?: boolean;
  } | null;
  rollup_node_url?: string | null;
}

export interface CallStatus {
  /** The first three are final. */
  status: "applied" | "failed" | "never" | "pending" | "unknown";
  message: string;
  /** Of the copy that ran; optimistic while the status is "pending". */
  outcome: Outcome | null;
  /** The call had no effect but a fee, and no copy of it can have one. Nothing else allows a new signature for the same action. */
  maySignAgain: boolean;
}

/** True for the error with which a Tezos or Ethereum wallet says that its user refused to connect, sign or send. */
export function wasDeclined(error: unknown): boolean;

/** Also true for a duplicate of a call that was applied. */
export function wasApplied(outcome: Outcome): boolean;

/** As in docs/reference/http.md. Amounts are decimal strings. The application chooses the text in `reason`, `events` and
 * `debug`, so never show it as HTML. */
export interface Outcome {
  id: string;
  kind: "transaction" | "forced" | "deposit" | "end_block" | "timer" | "migration";
  status: "applied" | "failed" | "refused" | "duplicate";
  cause: "none" | "application" | "trap" | "step_limit" | "stack_limit" | "fee" | "malformed" | "signature" | "expired" | "lifetime";
  reason: string | null;
  finality: "optimistic" | "final";
  preblock: number;
  position: number | null;
  hash: string | null;
  item: number | null;
  sender: string | null;
  action: string | null;
  fee: string;
  steps: number;
  events: { name: string; fields: Record<string, string> }[];
  debug: string[];
  /** `token` is null for tez, here and below. */
  deposit: { amount: string; token: string | null; receiver: string } | null;
  withdrawals: { id: string; amount: string; token: string | null; to: string }[];
  truncated: boolean;
  /** Only of a timer that ran. `time` is in ms since 1970, and `data` is hex. */
  timer?: { id: string; time: string; data: string };
  /** Only in a stream with `rows`. Null if the server has not recorded them. */
  rows?: RowChange[] | null;
}

export interface State {
  preblock: number;
  /** In which `preblock` counts. Null from a rollup node. */
  history: string | null;
  finality: "optimistic" | "final";
  value: Uint8Array | null;
}

/** Iterate it once. Leaving the loop closes it. */
export interface Stream extends AsyncIterable<Update> {
  /** As `after`, it resumes behind the last update. */
  readonly cursor: string;
  readonly status: "online" | "offline" | "closed";
  /** Ends the loop, also one that waits for an update. */
  close(): void;
}

/** After a `gap`, outcomes may be missing: read the state again. */
export type Update =
  | { name: "optimistic" | "changed" | "final"; outcome: Outcome; cursor: string }
  | { name: "gap"; outcome: null; cursor: string };

export interface Withdrawal {
  id: string;
  /** In mutez, or in the token's smallest unit. */
  amount: string;
  /** Null for tez. */
  token: string | null;
  to: string;
  /** `sent` stands for the four before it, when no rollup node can tell which. */
  status: "queued" | "pending" | "executable" | "expired" | "executed" | "sent";
  /** Null while it is queued. */
  message: { outboxLevel: number; messageIndex: number } | null;
}
