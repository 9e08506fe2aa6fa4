/**
 * A lock among processes that keeps the opening of an LMDB file apart from its commits. When lmdb-js 3.5 opens a file,
 * `mdb_env_open2` stores the transaction id that it has read in the shared lock table, without the write lock. If
 * another process has committed meanwhile, its next commit builds on the older state, and damages the file.
 * The gate is the write lock of a second file, which stays empty. The system releases it if its holder dies.
 */
import { accessSync, constants, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { checkLmdbFile } from './check-file.ts';

export const gateFile = 'gate.mdb';

/** The option of lmdb-js with which only their owner can use a new file and its lock. */
export const privateStore = { permissionsMode: 0o600 } as const;

/** A thread that took its own lock again would wait forever, so all copies of this module share the set. */
const heldKey = Symbol.for('tideline.heldGates');
const heldPaths: Set<string> = Reflect.get(globalThis, heldKey) ?? new Set();
Reflect.set(globalThis, heldKey, heldPaths);

export class LmdbGate {
  readonly #path: string;
  #root: RootDatabase | undefined;

  /** The first use creates the gate's files. */
  constructor(folder: string) {
    this.#path = join(realpathSync(folder), gateFile);
  }

  /** @returns undefined for a folder that no writer shares, such as a backup, or that this user may only read */
  static existingIn(folder: string): LmdbGate | undefined {
    try {
      accessSync(join(folder, gateFile), constants.W_OK);
    } catch {
      return undefined;
    }
    return new LmdbGate(folder);
  }

  /** Blocks until the gate is free, and holds it until the work, or its promise, has ended. */
  hold<Result>(work: () => Result): Result {
    const path = this.#path;
    if (heldPaths.has(path)) return work();
    if (this.#root === undefined) {
      checkLmdbFile(path);
      this.#root = open({ path, overlappingSync: false, ...privateStore });
    }
    const release = () => heldPaths.delete(path);
    let result: Result | undefined;
    heldPaths.add(path);
    try {
      result = this.#root.transactionSync(work);
      return result;
    } finally {
      if (result instanceof Promise) result.then(release, release);
      else release();
    }
  }

  async close(): Promise<void> {
    await this.#root?.close();
  }
}
