import type { CallStore } from "./index.js";

/** Keeps the calls that have an id in a folder of a local POSIX file system. Processes can share it. Only for Node.js. */
export class FileStore implements CallStore {
  constructor(folder: string);
  get(key: string): Promise<string | null>;
  swap(key: string, expected: string | null, next: string | null): Promise<boolean>;
  keys(): Promise<string[]>;
}
