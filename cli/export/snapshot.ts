/**
 * Copies collections as they are at one version, while others write. The server holds nothing for it, and any replica
 * may answer any request.
 *
 * 1. `changes` gives each collection page by page. A document that is written meanwhile comes again on a later page.
 * 2. One operation then asks for the further changes of all collections. It is repeated until each has its last page,
 *    and all of these show the same version.
 * 3. A sort by `_id` finds the last state of each document.
 */
import * as z from 'zod';
import { commandLimits } from '../../common/limits/commands.ts';
import { decodeToken, encodeToken } from '../../replica/names/causality-token.ts';
import type { Field } from '../client/fields.ts';
import { notUnderstood, RefusedError, type Server, UnusableServerError } from '../client/server.ts';
import type { Outgoing } from '../import/batcher.ts';
import { DocumentSorter } from '../import/document-sorter.ts';
import { jsonWriterOf, nextPageSize } from './export-collection.ts';

const pageType = z.object({
  initial: z.boolean(),
  token: z.string(),
  documents: z.array(z.object({ _id: z.string(), value: z.unknown() })),
  removed: z.array(z.object({ _id: z.string() })),
});

const firstPageSize = 50;

/** Stands in the place of a removed document's JSON. */
const removal = '';

/** One collection of a snapshot. */
export class Copy implements AsyncDisposable {
  readonly collection: string;
  readonly definition: Field | undefined;
  token: string | undefined;
  pageSize = firstPageSize;
  /** How many documents it has got, repeated ones included. */
  received = 0;
  /** The JSON that is not yet in the temporary file. */
  charactersInMemory = 0;
  #sorter = new DocumentSorter(commandLimits.importRunBytes);

  /** @param definition with it, sets are lists; without it, as they are stored */
  constructor(collection: string, definition: Field | undefined) {
    this.collection = collection;
    this.definition = definition;
  }

  /** Undefined until a last page. `hasMore` cannot tell that, as it stays true while others write. */
  get version(): string | undefined {
    if (this.token === undefined) return undefined;
    const { progress, ...version } = decodeToken(this.token, 'token');
    return progress?.place === undefined ? encodeToken(version) : undefined;
  }

  async take({ initial, token, documents, removed }: z.infer<typeof pageType>): Promise<void> {
    if (initial) await this.#forget();
    const jsonOf = jsonWriterOf(this.definition);
    let characters = 0;
    for (const { _id: id } of removed) this.#sorter.add({ number: 0, id, hasNewId: false, json: removal });
    for (const { _id: id, value } of documents) {
      const json = jsonOf(value);
      this.#sorter.add({ number: 0, id, hasNewId: false, json });
      characters += json.length;
    }
    this.token = token;
    this.received += documents.length;
    this.charactersInMemory += characters;
    const size = nextPageSize(documents.length + removed.length, characters);
    this.pageSize = this.version === undefined ? size : Math.max(size, firstPageSize);
  }

  async putAway(): Promise<void> {
    if (this.charactersInMemory > 0) await this.#sorter.putAway();
    this.charactersInMemory = 0;
  }

  /** The JSON of each document, in the order of their ids, some at a time. */
  async *documents(): AsyncGenerator<readonly string[]> {
    let last: Pick<Outgoing, 'id' | 'json'> = { id: undefined, json: removal };
    for await (const sorted of this.#sorter.sorted()) {
      const lines: string[] = [];
      for (const next of sorted) {
        if (next.id !== last.id && last.json !== removal) lines.push(last.json);
        last = next;
      }
      if (lines.length > 0) yield lines;
    }
    if (last.json !== removal) yield [last.json];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#sorter[Symbol.asyncDispose]();
  }

  /** The server sends everything again if it cannot tell what has changed. */
  async #forget(): Promise<void> {
    await this.#sorter[Symbol.asyncDispose]();
    this.#sorter = new DocumentSorter(commandLimits.importRunBytes);
    this.received = 0;
    this.charactersInMemory = 0;
  }
}

export interface SnapshotOptions {
  readonly server: Pick<Server, 'ask'>;
  readonly stopped: AbortSignal;
  /** Whether to leave out the defaults that stand in for missing values. */
  readonly isAsStored: boolean;
}

export class Snapshot implements AsyncDisposable {
  readonly copies: Copy[] = [];
  readonly #options: SnapshotOptions;

  constructor(options: SnapshotOptions) {
    this.#options = options;
  }

  /** Copies a further collection, at a version of its own. @param onPage gets the number of documents so far */
  async add(copy: Copy, onPage: (documents: number) => void): Promise<void> {
    this.copies.push(copy);
    while (copy.version === undefined) {
      await this.#readPages([copy]);
      onPage(copy.received);
    }
  }

  /** Brings all copies to one version. @throws {UnusableServerError} */
  async settle(): Promise<void> {
    for (let round = 0; !this.#isAtOneVersion; round += 1) {
      if (round === commandLimits.exportRounds)
        throw new UnusableServerError(
          'the export cannot catch up with the writes: name fewer collections, or make a backup',
        );
      await this.#readPages(this.copies);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const copy of this.copies) await copy[Symbol.asyncDispose]();
  }

  get #isAtOneVersion(): boolean {
    const versions = new Set(this.copies.map(({ version }) => version));
    return versions.size <= 1 && !versions.has(undefined);
  }

  async #readPages(copies: readonly Copy[]): Promise<void> {
    const data = await this.#fittingPages(copies);
    this.#options.stopped.throwIfAborted();
    for (const [place, copy] of copies.entries()) {
      const page = pageType.safeParse(data[`page${place}`]);
      if (!page.success) throw notUnderstood();
      await copy.take(page.data);
    }
    const characters = this.copies.reduce((sum, copy) => sum + copy.charactersInMemory, 0);
    if (characters >= commandLimits.importRunBytes) for (const copy of this.copies) await copy.putAway();
  }

  /** Pages of large documents may be too large for a result, but one document never is. */
  async #fittingPages(copies: readonly Copy[]): Promise<Record<string, unknown>> {
    const { server, isAsStored } = this.#options;
    try {
      return await server.ask(pagesQuery(copies.length, isAsStored), variablesOf(copies));
    } catch (error) {
      const canShrink = copies.some(({ pageSize }) => pageSize > 1);
      if (!canShrink || !(error instanceof RefusedError) || error.code !== 'PAYLOAD_TOO_LARGE') throw error;
      for (const copy of copies) copy.pageSize = Math.ceil(copy.pageSize / 8);
      return this.#fittingPages(copies);
    }
  }
}

function pagesQuery(count: number, isAsStored: boolean): string {
  const places = Array.from({ length: count }, (_, place) => place);
  const variables = places.map((at) => `$collection${at}: String!, $after${at}: CausalToken, $first${at}: Int!`);
  const fields = places.map(
    (at) => `page${at}: changes(collection: $collection${at}, after: $after${at}, first: $first${at}) { ...page }`,
  );
  const value = isAsStored ? 'value: storedValue' : 'value';
  return `query Export(${variables.join(', ')}) { ${fields.join(' ')} }
    fragment page on Changes { initial token documents { _id ${value} } removed { _id } }`;
}

const variablesOf = (copies: readonly Copy[]) =>
  Object.fromEntries(
    copies.flatMap(({ collection, token, pageSize }, at) => [
      [`collection${at}`, collection],
      [`after${at}`, token],
      [`first${at}`, pageSize],
    ]),
  );
