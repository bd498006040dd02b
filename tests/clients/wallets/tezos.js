// A real Taquito toolkit with a mock of an L1 node, and Taquito's type checker.

import { readFileSync } from "node:fs";
import { Contract } from "@taquito/michel-codec";
import { InMemorySigner } from "@taquito/signer";
import { TezosToolkit } from "@taquito/taquito";
import { PrefixV2, b58Encode } from "@taquito/utils";
import { CONTRACT, INFO, VECTORS, serve } from "./mock.js";

const { secret_key, public_key, sender } = VECTORS.calls[0];
const PROTOCOL = "PtSeouLouXkxhg39oWzjxDWaCydNfR3RxCUrNe4Q9Ro8BTehcbh";

export const textOf = (name) => readFileSync(new URL(name, import.meta.url), "utf8");
export const ORIGINATIONS = JSON.parse(textOf("originations.json")); // what Octez answered in tests/octez/planted.py
export const contractOf = (name) => Contract.parse(textOf(name));

export function assertTyped(contract, { entrypoint, value }) {
  const typed = JSON.parse(JSON.stringify(value).replace(INFO.address, CONTRACT)); // Taquito's type checker knows no sr1
  contract.assertDataValid(typed, { ...contract.entryPoint(`%${entrypoint}`), annots: [] });
}

/** Each injected operation makes a block. `batches` has the contents of each, and `sent` all contents. */
export async function tezosNode(t, { status = "applied", contract = "bridge_v3.tz" } = {}) {
  const [sent, batches] = [[], []];
  const id = (prefix) => b58Encode(new Uint8Array(32).fill(sent.length), prefix);
  const withResult = (contents, status) => contents.map((content) => ({ ...content, metadata: { operation_result: { status, consumed_milligas: "1000" } } }));
  const header = () => ({ hash: id(PrefixV2.BlockHash), level: 100 + sent.length, protocol: PROTOCOL });
  const block = () => ({ ...header(), header: header(), operations: [[], [], [], [{ hash: id(PrefixV2.OperationHash), contents: withResult(batches.at(-1) ?? [], status) }]] });
  const answers = {
    constants: () => ({ hard_gas_limit_per_operation: "1040000", hard_gas_limit_per_block: "1040000", hard_storage_limit_per_operation: "60000",
      cost_per_byte: "250", origination_size: 257, minimal_block_delay: "1" }),
    chain_id: () => "NetXdQprcVkpaWU",
    protocols: () => ({ protocol: PROTOCOL, next_protocol: PROTOCOL }),
    hash: () => header().hash,
    header,
    entrypoints: () => ({ entrypoints: Object.fromEntries(contractOf(contract).entryPoints().map(([name, type]) => [name.slice(1), type])) }),
    script: () => ORIGINATIONS["bridge_v4 with everything"].script,
    whitelist: () => null,
    manager_key: () => public_key,
    [sender]: () => ({ counter: "1", balance: "100000000" }),
    simulate_operation: (body) => ({ contents: withResult(JSON.parse(body).operation.contents, "applied") }),
    operations(body) {
      const [{ contents }] = JSON.parse(body);
      sent.push(...contents);
      batches.push(contents);
      return [{ contents: withResult(contents, "applied") }];
    },
    operation: () => id(PrefixV2.OperationHash),
  };
  const { url } = await serve(t, { "*": ({ url, body }) => (answers[url.pathname.split("/").pop()] ?? block)(body) });
  const tezos = new TezosToolkit(url);
  tezos.setSignerProvider(new InMemorySigner(secret_key));
  return { tezos, sent, batches };
}
