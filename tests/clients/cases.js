// The JavaScript client for test_cases.py. Each line of input is {operation, case, url, ...}, and gets a line [url, result].
//   node cases.js PACKAGE_FOLDER

import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";

const dsn = await import(pathToFileURL(`${process.argv[2]}/index.js`));

async function watch(open, { close }, url) {
  const [seen, closing] = [[], new AbortController()];
  const onStatus = (status) => seen.push(status) && close === `when ${status}` && setTimeout(() => closing.abort(), 50);
  if (close === "when asked") fetch(`${url}/asked`).then(() => setTimeout(() => closing.abort(), 50));
  try {
    for await (const item of await open(closing.signal, onStatus)) seen.push(item.name ?? item.index);
    seen.push("closed");
  } catch (error) {
    seen.push(error.name, error.code ?? "");
  }
  return seen.join(" ").trim();
}

/** Every function that can have options gets an unknown one, after as many arguments as it has before them. */
async function misspell({ url, transaction }) {
  const [bad, hash, account] = [{ nonsense: 1 }, "00".repeat(32), `0x${"12".repeat(20)}`];
  const signer = { address: account, signTypedData() {} };
  const before = { submit: ["a"], find: [hash], proof: [hash], verify: [hash, {}], follow: [0], call: [signer, "a"], sign: [signer, "a"],
    dryRun: [signer, "a"], checkSigner: [signer], send: [transaction], callStatus: [transaction], force: [transaction], resumeCall: ["a"],
    forgetCall: ["a"], outcome: [hash], state: ["/a"], stateU64: ["a", account], stateAmount: ["a", account], history: [account], deposit: [account, 1e6],
    depositToken: [account, "", 1], withdrawal: ["withdrawal-1"], executeWithdrawal: ["withdrawal-1"], claim: [account, null], get: [1] };
  const classes = [dsn.Network, dsn.Rollup, dsn.NodeReader];
  const calls = { verifyProof: () => dsn.verifyProof({}, {}, undefined, bad),
    ticketToken: () => dsn.ticketToken({ ticketer: "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT", tokenId: 0, ...bad }) };
  for (const Class of classes) calls[Class.name] = () => new Class(url, bad);
  for (const client of [...classes.map((Class) => new Class(url)), new dsn.Rollup(url).table("a")]) {
    for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(client))) {
      if (["constructor", "table", "first", "offer"].includes(name)) continue;
      calls[`${client.constructor.name}.${name}`] = async () => (await client[name](...(before[name] ?? []), bad))?.next?.();
    }
  }
  for (const [name, call] of Object.entries(calls)) {
    const error = await (async () => call())().then(() => null, (error) => error);
    if (!/^TypeError: no option "nonsense"/.test(error)) return `${name}: ${error}`;
  }
  return "refused";
}

const OPERATIONS = {
  send: async ({ rollup, transaction, waitMs }) => (dsn.wasApplied(await rollup.send(transaction, { waitMs })) ? "applied" : "not applied"),
  async status({ rollup, transaction, waitMs }) {
    const { status, maySignAgain } = await rollup.callStatus(transaction, { waitMs });
    return status + (maySignAgain ? ", may sign again" : "");
  },
  read: async ({ rollup, waitMs }) => (await rollup.state("/a", { waitMs })).value[0] === 42 && "done",
  submit: async ({ network, plain, waitMs }) => (await network.submit(plain, { waitMs })).preblock === 7 && "ordered",
  events: ({ rollup, waitMs, url, case: given }) =>
    watch((signal, onStatus) => rollup.events({ signal, onStatus, patienceMs: given.wait ? waitMs : undefined }), given, url),
  follow: ({ network, waitMs, url, case: given }) => watch((signal) => network.follow(0, { signal, patienceMs: waitMs }), given, url),
  misspell,
};

for await (const line of createInterface({ input: process.stdin })) {
  const asked = JSON.parse(line);
  const { url, operation, transaction } = asked;
  const [waitMs, timeoutMs] = [asked.wait, asked.timeout].map((seconds) => 1000 * (seconds ?? Infinity));
  OPERATIONS[operation]({ ...asked, waitMs, rollup: new dsn.Rollup(url, { timeoutMs, address: asked.address }), network: new dsn.Network(url, { timeoutMs }) })
    .catch((error) => {
      const hasBytes = operation !== "send" || Buffer.from(error.transaction ?? []).toString("hex") === transaction;
      return error instanceof dsn.DsnError && hasBytes ? error.name : error.stack;
    })
    .then((result) => console.log(JSON.stringify([url, result])));
}
