// Runs the requests of table_clients.py in the JavaScript client: one line of JSON each way.

import { createInterface } from "node:readline";
import * as dsn from "dsn";

const clients = [];
const revive = (_, value) => (value?.$int ? BigInt(value.$int) : value?.$bytes !== undefined ? Uint8Array.from(Buffer.from(value.$bytes, "hex")) : value);
const tag = (_, value) =>
  typeof value === "bigint" ? { $int: String(value) } : value instanceof Uint8Array ? { $bytes: Buffer.from(value).toString("hex") } : value;

async function run({ client, table, method, args, options: { wait, page_size: pageSize, ...options } }) {
  if (client === null) return clients.push(new dsn[method](args, options)) - 1;
  if (wait !== undefined) options.waitMs = 1000 * Number(wait);
  if (pageSize !== undefined) options.pageSize = pageSize;
  const target = table === null ? clients[client] : clients[client].table(table);
  if (method === "field") return (await target.get(args[0], options)).value[args[1]];
  if (method !== "scan") return target[method](...args, options);
  const rows = [];
  for await (const row of target.scan(options)) rows.push(row);
  return rows;
}

for await (const line of createInterface({ input: process.stdin })) {
  const answer = await run(JSON.parse(line, revive)).then((result) => ({ result }), (error) => ({
    error: error instanceof dsn.DsnError ? (error.code ?? error.name) : error instanceof TypeError ? "argument" : error.stack, message: error.message }));
  console.log(JSON.stringify(answer, tag));
}
