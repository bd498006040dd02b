// Verifies each line of standard input, {"proof", "committee"}, with the JavaScript client: prints
// "ok HASH PREBLOCK retired|current" or "no REASON" for each.
//   node verify.js PACKAGE_FOLDER <LINES

import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";

const { verifyProof, ProofError } = await import(pathToFileURL(`${process.argv[2]}/index.js`));

for await (const line of createInterface({ input: process.stdin })) {
  const { proof, committee } = JSON.parse(line);
  const [known, options] = [Buffer.from(committee.known ?? "", "hex"), { trustRetiredKeys: committee.trust, strict: committee.strict }];
  const given = committee.files?.map((hex) => Buffer.from(hex, "hex")) ?? [proof, committee];
  try {
    const { hash, preblock, retired } = verifyProof(...given, known, { ...options, namespace: committee.namespace });
    console.log(`ok ${hash} ${preblock} ${retired ? "retired" : "current"}`);
  } catch (error) {
    if (!(error instanceof ProofError)) throw error;
    console.log(`no ${error.message}`);
  }
}
