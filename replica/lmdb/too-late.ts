/**
 * The file in the data folder for transactions that came too late for the log: one line of JSON for each, readable for
 * people and programs. docs/guide/recovery.md, section "What came too late".
 */

import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { StoreUnavailableError } from '../../common/errors.ts';
import { privateFile } from '../../common/files/private.ts';
import { renameWithRetries } from '../../common/files/rename.ts';
import { decodeDelta } from '../codec/delta-codec.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { WireOperation } from '../crdt/delta.ts';
import { amountOf } from '../crdt/totals.ts';
import type { IsErased, JournaledTransaction } from '../log/journal.ts';
import { jsonFromValue } from '../values/json.ts';
import { formatKeypath } from '../values/keypath.ts';
import { flushNames } from './flush-names.ts';

export const tooLateName = 'too-late.ndjson';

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
      await using file = await open(this.#path, 'a', privateFile.mode);
      await file.appendFile(lines.join(''));
      await file.sync();
    } catch (error) {
      throw new StoreUnavailableError(`${this.#path} cannot be written`, { cause: error });
    }
  }

  /** Drops the operations on erased documents. No `add` may be under way. @throws {StoreUnavailableError} */
  async forget(isErased: IsErased): Promise<void> {
    if (!existsSync(this.#path)) return;
    const next = `${this.#path}.new`;
    try {
      await this.#copy(next, (line) => withoutErased(line, isErased));
      await renameWithRetries(next, this.#path);
      await flushNames(dirname(next));
    } catch (error) {
      throw new StoreUnavailableError(`${this.#path} cannot be written`, { cause: error });
    }
  }

  async #copy(path: string, convert: (line: string) => string): Promise<void> {
    await using source = await open(this.#path);
    await using target = await open(path, 'w', (await source.stat()).mode);
    for await (const line of source.readLines()) await target.appendFile(`${convert(line)}\n`);
    await target.sync();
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

/** The start of a change, as `describe` writes it. A crash may have cut a line short, so lines are not parsed whole. */
const changeStart = /\{"collection":("(?:[^"\\]|\\.)*"),"id":("(?:[^"\\]|\\.)*"),"operations":/g;

function withoutErased(line: string, isErased: IsErased): string {
  const writtenAt = Date.parse(/"time":"([^"]*)"/.exec(line)?.[1] ?? '') || 0;
  let kept = '';
  let from = 0;
  for (const { 0: start, 1: collection = '', 2: id = '', index } of line.matchAll(changeStart)) {
    if (index < from || !isErased(JSON.parse(collection), JSON.parse(id), writtenAt)) continue;
    kept += `${line.slice(from, index + start.length)}[]`;
    from = endOfList(line, index + start.length);
  }
  return kept + line.slice(from);
}

function endOfList(json: string, start: number): number {
  let [depth, isInString] = [0, false];
  for (let at = start; at < json.length; at += 1) {
    if (json[at] === '\\') at += 1;
    else if (json[at] === '"') isInString = !isInString;
    else if (!isInString) depth += Number(json[at] === '[') - Number(json[at] === ']');
    if (depth === 0) return at + 1;
  }
  return json.length;
}

function describe({ bytes }: JournaledTransaction): object {
  const { origin, number, time, operations } = decodeDelta(bytes);
  return {
    replica: origin,
    number,
    time: new Date(millisecondsOf(time)).toISOString(),
    changes: operations.map(({ collection, id, operations }) => ({
      collection,
      id,
      operations: operations.map(describeOperation),
    })),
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
    case 'increment':
      return { increment: path, by: amountOf(operation) };
    case 'remove':
      return { remove: path };
  }
}
