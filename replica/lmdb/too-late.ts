/**
 * The file in the data folder for transactions that came too late for the log: one line of JSON for each, readable for
 * people and programs. docs/guide/recovery.md, section "What came too late".
 */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { StoreUnavailableError } from '../../common/errors.ts';
import { decodeDelta } from '../codec/delta-codec.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { WireOperation } from '../crdt/delta.ts';
import type { JournaledTransaction } from '../log/journal.ts';
import { jsonFromValue } from '../values/json.ts';
import { formatKeypath } from '../values/keypath.ts';

const tooLateName = 'too-late.ndjson';

export class TooLateFile {
  readonly #path: string;
  /** Each scrape of the metrics asks, so only a changed file is read again. */
  #counted = { stamp: '', lines: 0 };

  /** @param folder the data folder */
  constructor(folder: string) {
    this.#path = join(folder, tooLateName);
  }

  /**
   * Resolves once the lines are flushed. After a crash a transaction may be in the file twice.
   * @throws {StoreUnavailableError}
   */
  async add(transactions: readonly JournaledTransaction[]): Promise<void> {
    const lines = transactions.map((transaction) => `${JSON.stringify(describe(transaction))}\n`);
    try {
      await using file = await open(this.#path, 'a');
      await file.appendFile(lines.join(''));
      await file.sync();
    } catch (error) {
      throw new StoreUnavailableError(`${this.#path} cannot be written`, { cause: error });
    }
  }

  /** The transactions in the file, which an operator may edit or delete. @throws {StoreUnavailableError} */
  async count(): Promise<number> {
    try {
      await using file = await open(this.#path);
      const { size, mtimeMs } = await file.stat();
      const stamp = `${size} ${mtimeMs}`;
      if (stamp === this.#counted.stamp) return this.#counted.lines;
      let lines = 0;
      for await (const line of file.readLines()) if (line.trim() !== '') lines += 1;
      this.#counted = { stamp, lines };
      return lines;
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return 0;
      throw new StoreUnavailableError(`${this.#path} cannot be read`, { cause: error });
    }
  }
}

function describe({ bytes }: JournaledTransaction): object {
  const { origin, number, time, operations } = decodeDelta(bytes);
  return {
    replica: origin,
    number,
    time: new Date(millisecondsOf(time)).toISOString(),
    changes: operations.map((touched) => ({ ...touched, operations: touched.operations.map(describeOperation) })),
  };
}

function describeOperation(operation: WireOperation): object {
  const { kind } = operation;
  const path = formatKeypath(operation.path);
  switch (kind) {
    case 'assign':
      return { set: path, value: jsonFromValue(operation.value) };
    case 'makeMap':
      return { makeMap: path };
    case 'makeCounter':
      return { makeCounter: path, base: operation.base };
    case 'increment': {
      const { before, after } = operation;
      return { increment: path, by: after.up - before.up - (after.down - before.down) };
    }
    case 'remove':
      return { remove: path };
  }
}
