// The rows of tables that an outcome has changed. docs/reference/http.md#changed-rows.

import { parseField, readFields } from "./fields.js";
import { expect } from "./outcome.js";

/** @import { Field, Outcome, RowChange } from "./index.js" */

/** @param {any} said @returns {RowChange[]} */
function readPart({ rows, tables }) {
  const parse = (/** @type {Field} */ field) => parseField(field.name, field.type);
  const types = new Map(tables.map((/** @type {any} */ table) => [table.name, { key: table.key.map(parse), value: table.value.map(parse) }]));
  /** @param {any} row @param {"key" | "value"} part */
  const read = (row, part) => (row[part] === null ? null : readFields(types.get(row.table)[part], row[part]));
  return rows.map((/** @type {any} */ row) => ({ table: String(row.table), key: read(row, "key"), value: read(row, "value") }));
}

/** The outcome with all parts of its rows. `ask` gives its server's answer to a path.
 * @param {any} said @param {(path: string) => Promise<any>} ask @returns {Promise<Outcome>} */
export async function withChanges(said, ask) {
  const { tables, more_rows: first, ...outcome } = said;
  if (outcome.rows === null) return outcome;
  const rows = readPart({ rows: outcome.rows, tables });
  for (let name = first, last = ""; name !== null; ) {
    expect(/^[0-9a-f]{1,200}$/.test(name) && name > last, "the name of a further part");
    const part = await ask(`/v1/outcomes/rows?part=${name}`);
    rows.push(...readPart(part));
    [name, last] = [part.more_rows, name];
  }
  return { ...outcome, rows };
}
