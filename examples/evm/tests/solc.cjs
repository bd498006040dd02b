#!/usr/bin/env node
// The two commands of the native solc that Foundry uses, on npm's build of the same compiler.
const fs = require('node:fs');
const solc = require('solc');

if (process.argv.includes('--version')) {
  console.log(`solc, the solidity compiler commandline interface\nVersion: ${solc.version()}`);
} else {
  console.log(solc.compile(fs.readFileSync(0, 'utf8')));
}
