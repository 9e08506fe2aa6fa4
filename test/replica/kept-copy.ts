/** A client that keeps a copy of a collection with `changes`, and the contents that the copy should have. */
import type { ChangesRequest } from '../../replica/changes-page.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import { compileFilter, type Filter } from '../../replica/query/filters/filter.ts';
import { withoutHidden } from '../../replica/query/hidden-fields.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { jsonFromValue } from '../../replica/values/json.ts';
import type { OpenReplica } from './replicas.ts';

/** The most pages until a copy is complete. With more, it would never end. */
const mostPages = 10_000;

/** What a client may see: with `visible`, the documents that match it; without its `hidden` fields. */
export type Sight = Pick<ChangesRequest, 'visible' | 'hidden'>;

export class KeptCopy {
  readonly #collection: string;
  readonly #filter: Filter | undefined;
  readonly #sight: Sight;
  readonly #documents = new Map<string, string>();
  #token: string | undefined;
  /** How often the client had to load everything anew. */
  initial = 0;

  constructor(collection: string, filter: Filter | undefined, sight: Sight = {}) {
    this.#collection = collection;
    this.#filter =
      sight.visible && filter ? { kind: 'and', filters: [sight.visible, filter] } : (sight.visible ?? filter);
    this.#sight = sight;
  }

  /** @param meanwhile runs between two steps of the page @returns whether more pages follow */
  async readPage({ replica }: OpenReplica, first: number, meanwhile?: () => Promise<void>): Promise<boolean> {
    if (this.#token !== undefined) await replica.waitFor(this.#token, 10_000).catch(ignoreUnreachable);
    const request = { collection: this.#collection, filter: this.#filter, first, after: this.#token, ...this.#sight };
    const steps = replica.changes(request);
    let step = steps.next();
    for (; !step.done; step = steps.next()) await meanwhile?.();
    const { initial, documents, removed, token, hasMore } = step.value;
    if (initial) {
      this.initial += 1;
      this.#documents.clear();
    }
    for (const document of documents) this.#documents.set(document.id, shown(document));
    for (const id of removed) this.#documents.delete(id);
    this.#token = token;
    return hasMore;
  }

  async readAll(replica: OpenReplica, first: number): Promise<void> {
    for (let pages = 0; await this.readPage(replica, first); pages += 1)
      if (pages > mostPages) throw new Error('the copy comes to no end');
  }

  get has(): Record<string, string> {
    return sorted(this.#documents);
  }

  /** The result of a fresh query. */
  shouldHave({ replica }: OpenReplica): Record<string, string> {
    using view = replica.read();
    const matches = compileFilter(this.#filter);
    const found = new Map<string, string>();
    for (const document of view.all(this.#collection)) {
      const seen = matches(document) ? withoutHidden(document, this.#sight.hidden ?? []) : undefined;
      if (seen !== undefined) found.set(document.id, shown(seen));
    }
    return sorted(found);
  }
}

const sorted = (documents: ReadonlyMap<string, string>) => Object.fromEntries([...documents].sort(byId));
const byId = ([a]: readonly [string, string], [b]: readonly [string, string]) => (a < b ? -1 : 1);

const shown = ({ state }: StoredDocument): string => JSON.stringify(jsonFromValue(documentValue(state)));

function ignoreUnreachable(error: Error & { code?: unknown }): void {
  if (error.code !== 'TOKEN_UNREACHABLE') throw error;
}
