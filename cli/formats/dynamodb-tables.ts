/**
 * Finds the items in files that name their tables: the requests of `aws dynamodb batch-write-item`, and the models of
 * NoSQL Workbench. Both are small, so their items wait in memory until it is clear which tables the file has.
 */
import { isRecord } from '../../common/is-record.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { listed, quoted } from '../client/notation.ts';
import { type Piece, SequenceSplitter, type Splitter } from './json-sequence.ts';

const batchStart = /^\{\s*(?:"RequestItems"\s*:\s*\{\s*)?"[^"]+"\s*:\s*\[\s*\{\s*"(?:Put|Delete)Request"\s*:/;
const modelStart = /^\{\s*(?:"ModelName"\s*:\s*"[^"]*"\s*,\s*)?"(?:ModelMetadata"\s*:\s*\{|DataModel"\s*:\s*\[)/;
const openStart = /^\{\s*(?:"(?:RequestItems|ModelName)"(?:[^:}]*:){0,2}[^:}]*|"[^"]*"\s*:\s*(?:\[\s*(?:\{[^:}]*)?)?)$/;

/** @param start of a file */
export const namesTables = (start: string): boolean => batchStart.test(start) || modelStart.test(start);

/** Whether a file's start is too short for `namesTables`. */
export const mayNameTables = (start: string): boolean => openStart.test(start) && !namesTables(start);

export class TableSplitter implements Splitter {
  readonly #objects: SequenceSplitter;
  readonly #wanted: string | undefined;
  readonly #piecesByTable = new Map<string, Piece[]>();

  /** @param list the name of a table, as `--list` has split it at its dots */
  constructor(list: Path | undefined, maximumCharacters: number) {
    this.#objects = new SequenceSplitter(maximumCharacters);
    this.#wanted = list?.join('.');
  }

  /** @throws {Error} an object is damaged, so that the tables of its items are unknown */
  write(chunk: string): readonly Piece[] {
    for (const object of this.#objects.write(chunk)) this.#take(object);
    return [];
  }

  /** @throws {Error} the user must name a table */
  end(): readonly Piece[] {
    for (const object of this.#objects.end()) this.#take(object);
    const names = [...this.#piecesByTable.keys()];
    const [first, second] = names;
    if (first === undefined) return [];
    const pieces = this.#piecesByTable.get(this.#wanted ?? first);
    if (pieces !== undefined && (this.#wanted !== undefined || second === undefined)) return pieces;
    throw new Error(`the file has items of the tables ${listed(names)}: name one, as with --list ${quoted(first)}`);
  }

  #take(object: Piece): void {
    for (const [name, items] of tablesIn(parsed(object))) {
      const pieces = this.#piecesByTable.get(name) ?? [];
      for (const text of items) pieces.push({ line: object.line, element: pieces.length + 1, text });
      if (pieces.length > 0) this.#piecesByTable.set(name, pieces);
    }
  }
}

/** DynamoDB writes its numbers as strings, so `JSON.parse` loses no digit. */
function parsed({ line, text }: Piece): Record<string, unknown> {
  if (typeof text !== 'string') throw new Error(`line ${line}: ${text.problem}`);
  try {
    const json: unknown = JSON.parse(text);
    return isRecord(json) ? json : {};
  } catch (cause) {
    throw new Error(`line ${line}: not valid JSON: ${cause instanceof Error ? cause.message : cause}`, { cause });
  }
}

type Table = readonly [name: string, items: Iterable<string>];

/** What is no list counts as its only item, so that the import rejects it. */
const textsIn = (list: unknown): readonly string[] => [list ?? []].flat().map((item) => JSON.stringify(item));

function tablesIn(object: Record<string, unknown>): readonly Table[] {
  if (Array.isArray(object.DataModel)) return object.DataModel.filter(isRecord).map(tableOfModel);
  const batch = isRecord(object.RequestItems) ? object.RequestItems : object;
  return Object.entries(batch).map(([name, requests]) => [name, textsIn(requests)]);
}

/** A facet is a view of its table, and may repeat an item. */
function tableOfModel(table: Record<string, unknown>): Table {
  const holders = [table, table.TableFacets].flat().filter(isRecord);
  return [String(table.TableName), new Set(holders.flatMap(({ TableData }) => textsIn(TableData)))];
}
