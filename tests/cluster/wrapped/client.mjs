// For readers.py: submits with the JavaScript client, and prints as JSON what it then reads.
//   node client.mjs PACKAGE_FOLDER URL NAMESPACE TRANSACTION_HEX PATH

const [folder, url, namespace, transaction, path] = process.argv.slice(2);
const { Network, Rollup } = await import(`${folder}/index.js`);
const rollup = new Rollup(url);
const network = new Network(url, { namespace: Number(namespace) });
const { preblock, hasRead, dropped } = await network.submit(Buffer.from(transaction, "hex"));
const text = async (final) => Buffer.from((await rollup.state(path, { after: preblock, final })).value).toString();

console.log(JSON.stringify({
  wrapped: (await rollup.info()).wrapped,
  hasRead,
  dropped,
  values: [await text(false), await text(true)],
  deposit: await rollup.deposit("tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx", 1_000_000).catch((error) => error.message),
}));
