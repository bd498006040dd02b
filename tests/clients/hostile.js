// The JavaScript half of test_hostile.py: reads a list of {call, urls, seconds} and prints how each ends.
//   node --expose-gc hostile.js PACKAGE_FOLDER <LIST

import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";

// Deadlines hold whenever garbage is collected.
setInterval(globalThis.gc, 300).unref();

const { Network, DsnError } = await import(pathToFileURL(`${process.argv[2]}/index.js`));

const follow = async (network, options) => (await network.follow(0, options).next()).value.index;

const calls = {
  find: (network) => network.find("00".repeat(32)),
  proof: async (network) => (await network.proof("00".repeat(32))).headers.length,
  follow: (network) => follow(network, { patienceMs: 0 }),
  "follow on": (network) => follow(network, { patienceMs: 1e9 }),
  "follow either": (network) => follow(network),
  submit: async (network) => (await network.submit("hello", { waitMs: network.timeoutMs })).preblock,
};

for (const { call, urls, seconds } of JSON.parse(readFileSync(0, "utf8"))) {
  try {
    console.log("done:", await calls[call](new Network(urls, { timeoutMs: 1000 * seconds })));
  } catch (error) {
    if (!(error instanceof DsnError)) throw error;
    console.log(`${error.name}: ${error.message.replaceAll("\n", " ")}`);
  }
}
