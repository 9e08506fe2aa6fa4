/** One watch of a live query: its first page, or a page that has been loaded since. */
import type { DocumentNode } from 'graphql';
import type { LibraryOptions } from '../client/api/requests.ts';
import type { OperationOptions, Result, WatchOptions } from '../client/api/types.ts';
import { jsonOf } from './data.ts';
import { isUnreachable, lacksNonNull, type PageResult } from './results.ts';

export type Variables = Readonly<Record<string, unknown>>;

/** The device client, or a way to it. */
export interface Source {
  execute(document: Request['document'], variables: Variables, options: OperationOptions): Promise<Result>;
  watch(
    document: Request['document'],
    variables: Variables,
    listener: (result: Result) => void,
    options: WatchOptions,
  ): () => void;
}

export interface Request {
  readonly document: string | DocumentNode;
  readonly text: string;
  readonly variables: Variables;
  readonly options: OperationOptions;
  /** By default, the device client. */
  readonly source?: Source;
}

export const keyOf = ({ text, variables }: Pick<Request, 'text' | 'variables'>): string =>
  jsonOf(Object.fromEntries(Object.entries(variables).sort(([one], [other]) => (one < other ? -1 : 1)))) + text;

export class Page<Sent extends Request> {
  request: Sent;
  /** Undefined while the page is not watched. */
  key: string | undefined;
  /** The latest answer of the latest watch. Undefined until that watch has answered. */
  answer: PageResult | undefined;
  /** What the page shows. Data stay while the server cannot be reached. */
  result: PageResult | undefined;
  /** No watch of the present request has answered yet. `result` is then that of the request before. */
  isPending = false;
  /** Whether the first answer of the latest watch is no older than the server's. */
  isFresh = false;
  /** What to watch in the place of the request's own document and variables. */
  resized: Pick<Request, 'document' | 'variables'> | undefined;
  readonly #client: Source;
  readonly #changed: () => void;
  /** Stop the watches, the oldest first. */
  readonly #stops: (() => void)[] = [];
  /** The last data that had all non-null values. */
  #complete: Result['data'];

  constructor(client: Source, request: Sent, changed: () => void) {
    this.#client = client;
    this.request = request;
    this.#changed = changed;
  }

  start(request: Sent = this.request, isFresh = false): void {
    this.#stopWatches();
    this.request = request;
    this.key = keyOf(request);
    this.isPending = true;
    this.refresh(isFresh);
  }

  /** Watches anew. The watch before keeps the page live until the new watch answers. */
  refresh(isFresh: boolean): void {
    const { document, variables } = this.resized ?? this.request;
    const { options, source = this.#client } = this.request;
    const take = (given: Result) => {
      const result = this.#withSeen(given);
      const isLatest = this.#stops.at(-1) === stop;
      const isSame = this.answer === undefined && this.result && jsonOf(result) === jsonOf(this.result);
      const keepsData = !this.isPending && this.result?.data && isUnreachable(result);
      if (!isSame && !keepsData) this.result = result;
      if (isLatest) this.answer = result;
      this.isPending = false;
      this.#stopWatches(this.#stops.indexOf(stop));
      this.#changed();
    };
    const stop = () => stopWatch();
    this.#stops.push(stop);
    this.answer = undefined;
    this.isFresh = isFresh;
    const watchOptions: LibraryOptions = { ...options, fresh: isFresh || undefined, awaitsValues: true };
    const stopWatch = source.watch(document, variables, take, watchOptions);
  }

  stop(): void {
    this.#stopWatches();
    this.key = this.result = this.answer = this.#complete = undefined;
    this.isPending = false;
  }

  #withSeen(result: Result): PageResult {
    if (!lacksNonNull(result)) {
      this.#complete = result.data ?? this.#complete;
      return result;
    }
    // A stale result has stored values of the server, so the user has seen this query, if only before a restart.
    const seen = this.#complete ?? (result.extensions.stale ? {} : undefined);
    return seen ? { ...result, seen } : result;
  }

  #stopWatches(count = this.#stops.length): void {
    for (const stop of this.#stops.splice(0, count)) stop();
  }
}
