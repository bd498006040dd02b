// The default store in a browser. A transaction of IndexedDB is atomic across tabs, and on disk when it completes; localStorage is
// neither, even under a Web Lock.

import { DsnError } from "./errors.js";

const DATABASE = "dsn-calls";
const TABLE = "calls";

/** @param {DOMException | null} cause */
const storeError = (cause) => new DsnError(`the browser's storage failed: ${cause?.message ?? "it was aborted"}`, { cause });

/** @returns {Promise<IDBDatabase>} */
const open = () => new Promise((resolve, reject) => {
  const request = globalThis.indexedDB.open(DATABASE, 1);
  request.onupgradeneeded = () => request.result.createObjectStore(TABLE);
  request.onsuccess = () => resolve(request.result);
  request.onerror = () => reject(storeError(request.error));
});

/** The result of the request that `use` makes, once its transaction is complete.
 * @template T
 * @param {IDBTransactionMode} mode @param {(table: IDBObjectStore) => IDBRequest<T>} use @returns {Promise<T>} */
async function transact(mode, use) {
  const database = await open();
  return new Promise((resolve, reject) => {
    const transaction = database.transaction(TABLE, mode, { durability: "strict" });
    const request = use(transaction.objectStore(TABLE));
    transaction.oncomplete = () => resolve(request.result);
    transaction.onabort = () => reject(storeError(transaction.error));
    database.close(); // after the transaction
  });
}

/** @type {import("./index.js").CallStore} */
export const browserStore = {
  get: async (key) => (await transact("readonly", (table) => table.get(key))) ?? null,
  keys: async () => (await transact("readonly", (table) => table.getAllKeys())).map(String),
  async swap(key, expected, next) {
    const found = await transact("readwrite", (table) => {
      const request = table.get(key);
      request.onsuccess = () => (request.result ?? null) === expected && (next === null ? table.delete(key) : table.put(next, key));
      return request;
    });
    return (found ?? null) === expected;
  },
};
