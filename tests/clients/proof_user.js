// The JavaScript half of tests/lib/proof_users.py: takes a step from each line, and prints how it ends.
//   node proof_user.js PACKAGE_FOLDER URL <LINES

import { writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";

const { Network, DsnError, ProofError } = await import(pathToFileURL(`${process.argv[2]}/index.js`));
const network = new Network(process.argv[3], { timeoutMs: 120_000 });

async function take({ hash, committee, known = "", known_epoch: knownEpoch, save }) {
  if (committee) return `ok ${(await network.verify(hash, committee, { known: Buffer.from(known, "hex") })).preblock}`;
  writeFileSync(save, JSON.stringify(await network.proof(hash, { knownEpoch })));
  return "saved";
}

for await (const line of createInterface({ input: process.stdin })) {
  try {
    console.log(await take(JSON.parse(line)));
  } catch (error) {
    if (!(error instanceof DsnError || error instanceof ProofError)) throw error;
    console.log(`${error.name}: ${error.message}`);
  }
}
