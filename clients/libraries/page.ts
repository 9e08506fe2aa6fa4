/**
 * One watch of a live query: its first page, or one that the app has loaded since.
 * A later page begins at a cursor of an earlier one, and follows that cursor. If it kept its first value, a new row in
 * the earlier page would push another row into the gap between the two.
 */
import type { DocumentNode } from 'graphql';
import type { OperationClient, OperationOptions, Result } from '../client/types.ts';

export interface Request {
  readonly document: string | DocumentNode;
  readonly text: string;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly options: OperationOptions;
}

/** A key, an index (-1 for the last item), or the id of an item, which may move within its list. */
type Step = string | number | { readonly id: unknown };
type Path = readonly Step[];

/** A variable of a page, and where an earlier page has its value. */
export interface Cursor {
  readonly variable: string;
  readonly page: Page<Request>;
  readonly path: Path;
}

export const keyOf = ({ text, variables }: Pick<Request, 'text' | 'variables'>): string =>
  JSON.stringify(Object.fromEntries(Object.entries(variables).sort(([one], [other]) => (one < other ? -1 : 1)))) + text;

/** Whether a result is certain to be current. */
export const isLocal = (result: Result | undefined): boolean =>
  result?.extensions.source === 'device' && result.errors === undefined;

export class Page<Sent extends Request> {
  request: Sent;
  /** Undefined while the page is not watched. */
  key: string | undefined;
  result: Result | undefined;
  /** The watch has not answered yet. `result` is then that of the watch before it. */
  isPending = false;
  readonly #client: OperationClient;
  readonly #changed: () => void;
  readonly #cursor: Cursor | undefined;
  #stop: (() => void) | undefined;

  constructor(client: OperationClient, request: Sent, changed: () => void, cursor?: Cursor) {
    this.#client = client;
    this.request = request;
    this.#changed = changed;
    this.#cursor = cursor;
  }

  start(): void {
    const { document, variables, options } = this.request;
    const take = (result: Result) => {
      const isSame = this.isPending && this.result && JSON.stringify(result) === JSON.stringify(this.result);
      if (!isSame) this.result = result;
      this.isPending = false;
      this.#changed();
    };
    this.#stop?.();
    this.key = keyOf(this.request);
    this.isPending = true;
    this.#stop = this.#client.watch(document, variables, take, options);
  }

  stop(): void {
    this.#stop?.();
    this.#stop = this.key = this.result = undefined;
    this.isPending = false;
  }

  /** Begins where the earlier page now ends. Behind an empty page, there is nothing to watch. */
  follow(): void {
    if (this.#cursor === undefined || this.#cursor.page.isPending) return;
    const { variable, page, path } = this.#cursor;
    const value = path.reduce<unknown>(memberOf, page.result?.data);
    if (typeof value !== 'string') this.stop();
    else if (this.key === undefined || value !== this.request.variables[variable]) {
      this.request = { ...this.request, variables: { ...this.request.variables, [variable]: value } };
      this.start();
    }
  }
}

function memberOf(value: unknown, step: Step): unknown {
  if (!Array.isArray(value)) return Reflect.get(Object(value), String(step));
  return typeof step === 'object' ? value.find((item) => idOf(item) === step.id) : value.at(Number(step));
}

/** Of a document, or of the document of an edge. */
function idOf(item: unknown): unknown {
  const document = memberOf(item, 'node') ?? item;
  return memberOf(document, 'id') ?? memberOf(document, '_id');
}

/** Undefined if the request continues none of the pages. */
export function cursorIn(pages: readonly Page<Request>[], { variables }: Request): Cursor | undefined {
  const texts = Object.entries(variables).filter(([, value]) => typeof value === 'string');
  for (const name of ['endCursor', 'startCursor', 'cursor']) {
    for (const [variable, value] of texts) {
      for (const page of pages) {
        const path = pathTo(page.result?.data, name, value);
        if (path !== undefined) return { variable, page, path };
      }
    }
  }
  return undefined;
}

function pathTo(data: unknown, name: string, value: unknown): Path | undefined {
  if (typeof data !== 'object' || data === null) return undefined;
  if (memberOf(data, name) === value) return [name];
  for (const [key, member] of Object.entries(data)) {
    const path = pathTo(member, name, value);
    if (path === undefined) continue;
    if (!Array.isArray(data)) return [key, ...path];
    const isEdge = path.length === 1;
    if (isEdge) return [Number(key) === data.length - 1 ? -1 : key, ...path];
    return [idOf(member) === undefined ? key : { id: idOf(member) }, ...path];
  }
  return undefined;
}
