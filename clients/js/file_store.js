// A store of calls in a folder, which the processes of one machine can share. Only Node.js loads this file.
//
// Node.js has no file locks, and a lock file would outlive a crash. So each change is one step that fails if another came first:
//   texts/NAME      a record, which never changes; NAME is random
//   keys/KEY/NAME   an empty file that names the key's record
// A swap renames that file, and a removal unlinks it. A new key is a folder renamed into place, which fails unless the place is empty.

import { randomUUID } from "node:crypto";
import { mkdir, open, readFile, readdir, rename, rm, rmdir, stat, unlink, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { textArgument } from "./arguments.js";
import { DsnError } from "./errors.js";

const KEY = /^[\w-]+$/;
const NAME = /^[0-9a-f-]{36}$/; // other programs leave files in folders too
const TRIES_MAX = 50; // a swap is tried again only if others have changed the key and changed it back

/** @template T
 * @param {Promise<T>} step @returns {Promise<T | null>} Null if another process was faster. */
const unlessRaced = (step) => step.catch((error) => (["ENOENT", "ENOTEMPTY", "EEXIST"].includes(error.code) ? null : Promise.reject(error)));

/** @param {string} path */
async function sync(path) {
  const file = await open(path);
  await file.sync().finally(() => file.close());
}

export class FileStore {
  #root;
  #keys;
  #texts;
  #isMade = false;

  /** @param {string} folder */
  constructor(folder) {
    const root = this.#root = resolve(textArgument("folder", folder, /^[^~]/, "a path that does not begin with ~"));
    this.#keys = join(root, "keys");
    this.#texts = join(root, "texts");
  }

  keys() {
    return this.#use(async () => (await readdir(this.#keys)).filter((key) => KEY.test(key)));
  }

  /** @param {string} key */
  get(key) {
    return this.#use(async () => (await this.#find(key))?.text ?? null);
  }

  /** @param {string} key @param {string | null} expected @param {string | null} next */
  swap(key, expected, next) {
    return this.#use(async () => {
      for (let tries = 0; tries < TRIES_MAX; tries++) {
        const found = await this.#find(key);
        if ((found?.text ?? null) !== expected) return false;
        const place = join(this.#keys, key);
        if (next === null ? !found || (await this.#remove(place, found.name)) : await this.#write(place, found?.name, next)) return true;
      }
      throw new DsnError(`the store is damaged: ${join(this.#keys, key)} cannot be changed; remove other programs' files from it`);
    });
  }

  /** @template T
   * @param {() => Promise<T>} step */
  #use(step) {
    return this.#make().then(step).catch((error) =>
      Promise.reject(error.syscall ? new DsnError(`the store ${this.#root}: ${error.message}`, { cause: error }) : error));
  }

  /** `texts` is made last, so a store that has lost `keys` is not taken for a new one. */
  async #make() {
    if (this.#isMade) return;
    for (const folder of (await unlessRaced(stat(this.#texts))) ? [] : [this.#keys, this.#texts]) {
      await mkdir(folder, { recursive: true, mode: 0o700 });
      await sync(this.#root);
    }
    await sync(this.#root);
    await sync(dirname(this.#root));
    this.#isMade = true;
  }

  /** A text that is lost reads as an empty one, which is no record, and can be removed.
   * @param {string} key */
  async #find(key) {
    const place = join(this.#keys, textArgument("key", key, KEY, "letters, digits and hyphens"));
    for (let missing; ; ) {
      const name = (await unlessRaced(readdir(place)))?.find((name) => NAME.test(name));
      if (name === undefined) return stat(this.#keys).then(() => null);
      const text = name === missing ? "" : await unlessRaced(readFile(join(this.#texts, name), "utf8"));
      if (text !== null) return { name, text };
      missing = name;
    }
  }

  /** @param {string} place @param {string | undefined} earlier @param {string} text */
  async #write(place, earlier, text) {
    const name = randomUUID();
    const file = join(this.#texts, name);
    const draft = `${file}.key`;
    await writeFile(file, text, { mode: 0o600 });
    await sync(file);
    await sync(this.#texts);
    if (!earlier) {
      await mkdir(draft);
      await writeFile(join(draft, name), "");
      await sync(draft);
    }
    if ((await unlessRaced(earlier ? rename(join(place, earlier), join(place, name)) : rename(draft, place))) === null) {
      for (const path of [file, draft]) await rm(path, { recursive: true, force: true });
      return false;
    }
    await unlessRaced(sync(place));
    await sync(this.#keys);
    if (earlier) await rm(join(this.#texts, earlier), { force: true });
    return true;
  }

  /** @param {string} place @param {string} name */
  async #remove(place, name) {
    if ((await unlessRaced(unlink(join(place, name)))) === null) return false;
    await unlessRaced(rmdir(place));
    await sync(this.#keys);
    await rm(join(this.#texts, name), { force: true });
    return true;
  }
}
