// One call of the JavaScript client, for readers.py. Prints its result or its error as JSON.
//   node reader.mjs PACKAGE_FOLDER URL NAMESPACE COMMITTEE submit TEXT | verify HASH | follow LAST

import { readFileSync } from "node:fs";

const [folder, url, namespace, committee, call, argument] = process.argv.slice(2);
const { Network } = await import(`${folder}/index.js`);
const network = new Network(url, { namespace: Number(namespace) });

const calls = {
  submit: async () => (await network.submit(argument)).preblock,
  async verify() {
    const known = readFileSync(`${committee}.handovers`);
    return (await network.verify(argument, readFileSync(committee), { known })).preblock;
  },
  async follow() {
    const texts = [];
    for await (const { index, transactions } of network.follow(0, { patienceMs: 0 })) {
      texts.push(...transactions.map((bytes) => new TextDecoder().decode(bytes)));
      if (index === Number(argument)) break;
    }
    return texts;
  },
};

console.log(JSON.stringify(await calls[call]().catch((error) => error.message)));
