// Verifies each line of standard input, {"proof", "committee"}, with the JavaScript client: prints
// "ok HASH PREBLOCK retired|current" or "no REASON" for each.
//   node verify.js PACKAGE_FOLDER <LINES

import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";

const { verifyProof, ProofError } = await import(pathToFileURL(`${process.argv[2]}/index.js`));

for await (const line of createInterface({ input: process.stdin })) {
  const { proof, committee } = JSON.parse(line);
  try {
    const { hash, preblock, retired } = verifyProof(proof, committee, Buffer.from(committee.known ?? "", "hex"));
    console.log(`ok ${hash} ${preblock} ${retired ? "retired" : "current"}`);
  } catch (error) {
    if (!(error instanceof ProofError)) throw error;
    console.log(`no ${error.message}`);
  }
}
