// The JavaScript half of test_hostile.py: reads {hash, committee, asked: [{call, urls, seconds}]} and prints how each call ends.
//   node --expose-gc hostile.js PACKAGE_FOLDER <JSON

import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";

// Deadlines hold whenever garbage is collected.
setInterval(globalThis.gc, 300).unref();

const { Network, DsnError, ProofError } = await import(pathToFileURL(`${process.argv[2]}/index.js`));

const follow = async (network, options) => (await network.follow(0, options).next()).value.index;

const { asked, hash, committee } = JSON.parse(readFileSync(0, "utf8"));
const summary = ({ places, next }) => `${places.length} to ${places.at(-1).preblock}, ${next ? "more" : "all"}`;

const calls = {
  find: (network) => network.find("00".repeat(32)),
  proof: async (network) => (await network.proof("00".repeat(32))).headers.length,
  follow: (network) => follow(network, { patienceMs: 0 }),
  "follow on": (network) => follow(network, { patienceMs: 1e9 }),
  "follow either": (network) => follow(network),
  submit: async (network) => (await network.submit("hello", { waitMs: network.timeoutMs })).preblock,
  "submit either": async (network) => (await network.submit("hello")).preblock,
  "submit once": (network) => network.submit("hello", { waitMs: 0 }),
  "submit text": (network) => network.submit("hello", { waitMs: "5" }),
  "follow briefly": (network) => follow(network, { patienceMs: 1000 }),
  "follow text": (network) => network.follow("5"),
  "find fraction": (network) => network.find(hash, { after: 0.5 }),
  "find bytes": (network) => network.find(new Uint8Array(32)),
  count: async (network) => summary(await network.find(hash)),
  "count after 6": async (network) => summary(await network.find(hash, { after: 6 })),
  "count the rest": async (network) => summary(await network.find(hash, (await network.find(hash)).next)),
  "verify after 6": async (network) => (await network.verify(hash, committee, { after: 6 })).preblock,
  "verify after 7": async (network) => (await network.verify(hash, committee, { after: 7 })).preblock,
};

for (const { call, urls, seconds } of asked) {
  try {
    console.log("done:", await calls[call](new Network(urls, { timeoutMs: 1000 * seconds })));
  } catch (error) {
    if (![DsnError, ProofError, TypeError].some((type) => error instanceof type)) throw error;
    console.log(`${error.name}: ${error.message.replaceAll("\n", " ")}`);
  }
}
