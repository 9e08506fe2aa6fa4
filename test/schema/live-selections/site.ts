/** The tracker's API, and clients that know when they have all events. */
import type { Principal } from '../../../access/principal.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { Subscription } from '../../../server/subscriptions/subscription.ts';
import { operator, person } from '../../access/rights.ts';
import { type TestAnswer, TestReader } from '../../server/subscriptions/test-reader.ts';
import { type Api, type ApiOptions, openApi, textAt } from '../api.ts';
import tracker from './tracker.ts';

const definitions = checkDefinitions(tracker);
export const ann = person('ann');

export const openTracker = (options: ApiOptions = {}): Promise<Api> =>
  openApi(definitions, { rightsOf: rightsByRules(definitions), ...options });

export type Name = 'projects' | 'tasks' | 'remarks' | 'people';
/** Without fields, it removes the document. */
export type Write = readonly [collection: Name | 'ticks', id: string, fields?: object | undefined];

/** In one transaction, as the admin. */
export async function write(api: Api, ...writes: readonly Write[]): Promise<void> {
  const fields = writes.map(([name, id, given], n) =>
    given
      ? `w${n}: upsert(collection: "${name}", document: $w${n})`
      : `w${n}: remove(collection: "${name}", id: "${id}")`,
  );
  const variables = Object.fromEntries(
    writes.flatMap(([, _id, given], n) => (given ? [[`w${n}`, { _id, ...given }]] : [])),
  );
  const declared = Object.keys(variables).map((name) => `$${name}: JSON!`);
  const head = declared.length === 0 ? '' : `(${declared.join(' ')})`;
  await api
    .as(operator)
    .run(`mutation ${head} { ${fields.map((field) => `${field} { __typename }`).join(' ')} }`, variables);
}

export async function removeAll(api: Api): Promise<void> {
  const names: readonly Name[] = ['projects', 'tasks', 'remarks', 'people'];
  const fields = names.map((name) => `${name}: removeMany(collection: "${name}", where: {}, all: true) { __typename }`);
  await api.as(operator).run(`mutation { ${fields.join(' ')} }`);
}

let ticks = 0;

/** One subscription. A second one on its connection tells how far the events have come (L32). */
export class Client extends TestReader implements Disposable {
  override id = 'ticks';
  readonly #api: Api;
  readonly #subscriptions: Subscription[] = [];

  /** @param isSlow whether it misses events as long as one is unread */
  constructor(api: Api, isSlow = false) {
    super(isSlow ? { unsentBytes: 1 } : {});
    this.#api = api;
  }

  async subscribe(principal: Principal, query: string, variables?: Readonly<Record<string, unknown>>): Promise<this> {
    const queries = { ticks: 'subscription { tick(id: "t") { tick { n } } }', events: query };
    for (const [id, text] of Object.entries(queries)) {
      this.id = id;
      const opened = await this.#api.as(principal).open(text, variables, this);
      if (!(opened instanceof Subscription)) throw new Error(JSON.stringify(opened));
      this.#subscriptions.push(opened);
    }
    return this;
  }

  /** The data of all events that the writes so far have caused. @throws one has errors */
  async events(): Promise<readonly unknown[]> {
    return (await this.answers()).map(({ data, errors }) => {
      if (errors !== undefined) throw new Error(JSON.stringify(errors));
      return data;
    });
  }

  async answers(): Promise<readonly TestAnswer[]> {
    const answers: TestAnswer[] = [];
    // The execution of an event may find that it is outdated, and cause another one.
    for (let known = -1; known < answers.length;) {
      known = answers.length;
      ticks += 1;
      const tick = JSON.stringify({ tick: { tick: { n: ticks } } });
      await write(this.#api, ['ticks', 't', { n: ticks }]);
      for (let isThere = false; !isThere || this.unread.length > 0;) {
        const answer = await this.next();
        if (answer === undefined) return answers;
        const text = JSON.stringify(answer.data);
        if (!text.startsWith('{"tick":')) answers.push(answer);
        isThere ||= text === tick;
      }
    }
    return answers;
  }

  [Symbol.dispose](): void {
    for (const subscription of this.#subscriptions) subscription.leave();
  }
}

/** The value at a path such as `live.updated`. */
export const at = (data: unknown, path: string): unknown =>
  path
    .split('.')
    .reduce((value: unknown, key) => (value instanceof Object ? Reflect.get(value, key) : undefined), data);

function listAt(data: unknown, path: string): readonly unknown[] {
  const list = at(data, path);
  if (!Array.isArray(list)) throw new Error(`no list at ${path} of ${JSON.stringify(data)}`);
  return list;
}

/** What `folded` needs of the subscription `live`. */
export const changesWith = (selection: string): string =>
  `initial token removed { index } moved { from to } inserted { index node { ${selection} } } changed: updated { index node { ${selection} } }`;

/** The list after an event, by its changes alone. */
export function folded(before: readonly unknown[], event: unknown): readonly unknown[] {
  const items = (list: string, index: string) =>
    listAt(event, `live.${list}`).map((item) => ({ index: Number(at(item, index)), item }));
  const gone = new Set([...items('removed', 'index'), ...items('moved', 'from')].map(({ index }) => index));
  const list = at(event, 'live.initial') ? [] : before.filter((_, index) => !gone.has(index));
  const come = [...items('inserted', 'index'), ...items('moved', 'to')].sort((a, b) => a.index - b.index);
  for (const { index, item } of come) list.splice(index, 0, at(item, 'node') ?? before[Number(at(item, 'from'))]);
  for (const { index, item } of items('changed', 'index')) list[index] = at(item, 'node');
  return list;
}

export const tokenOf = (event: unknown): string => textAt(event, 'live.token');
