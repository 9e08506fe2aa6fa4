/** An engine beside a real server. Rows reach it by ordinary queries, so these tests do not depend on `sync`. */
import { type DocumentNode, type FormattedExecutionResult, parse } from 'graphql';
import type { Principal } from '../../access/principal.ts';
import { rightsByRules } from '../../access/rules.ts';
import { Engine, type OptimisticFunctions } from '../../clients/device/engine.ts';
import type {
  LoadedScope,
  LocalAnswer,
  QueuedOperation,
  RowUpdate,
  Trial,
  Variables,
} from '../../clients/device/engine-types.ts';
import { engineExtension } from '../../clients/device/extension.ts';
import { entryOf } from '../../clients/device/keyed.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Manifest } from '../../resolvers/manifest.ts';
import type { SyncRow } from '../../resolvers/sync/rows.ts';
import { manifestOf } from '../../schema/manifest.ts';
import { buildSchema } from '../../schema/schema.ts';
import { operator, person } from '../access/rights.ts';
import { type Api, openApi } from '../schema/api.ts';

export const ann = person('ann');

const documents = new Map<string, DocumentNode>();
let seeds = 0;

export interface TestOperation extends QueuedOperation {
  readonly text: string;
}

export const operation = (text: string, variables: Variables = {}): TestOperation => ({
  text,
  variables,
  document: entryOf(documents, text, () => parse(text)),
  seed: `seed ${seeds++}`,
  writtenAt: Date.UTC(2030, 0, 1),
});

export const asJson = <Value>(value: Value): Value => JSON.parse(JSON.stringify(value));

export const resultOf = (answer: LocalAnswer | Trial): FormattedExecutionResult =>
  'result' in answer ? answer.result : answer.offline;

/** The kind of an answer, and the code of its first error. */
export const outcomeOf = (answer: LocalAnswer | Trial): string =>
  `${answer.kind} ${resultOf(answer).errors?.[0]?.extensions?.code ?? ''}`.trim();

export function manifestFor(
  definitions: Definitions,
  mutations: readonly string[] = [],
  principal = ann,
  collections: readonly string[] = [],
) {
  const rights = rightsByRules(definitions)(principal);
  return asJson(
    manifestOf({ schema: buildSchema(definitions), definitions, principal, rights, collections, mutations }),
  );
}

export interface Site extends AsyncDisposable {
  readonly api: Api;
  readonly definitions: Definitions;
  /** Stores documents as a replica without the definition would. */
  store(collection: string, documents: readonly object[]): Promise<void>;
  send(sent: TestOperation, principal?: Principal): Promise<FormattedExecutionResult>;
}

export async function openSite(definitions: Definitions): Promise<Site> {
  let isRaw = false;
  const switched: Definitions = {
    ...definitions,
    get: (name) => (isRaw ? undefined : definitions.get(name)),
    checkDocument: (name, fields, argument) => (isRaw ? fields : definitions.checkDocument(name, fields, argument)),
  };
  const api = await openApi(switched, { rightsOf: rightsByRules(definitions) });
  return {
    api,
    definitions,
    async store(collection, documents) {
      isRaw = true;
      const text =
        'mutation($collection: String!, $documents: [JSON!]!) { upsertMany(collection: $collection, documents: $documents) { __typename } }';
      await api.as(operator).run(text, { collection, documents });
      isRaw = false;
    },
    async send({ text: query, variables, seed, matched }, principal = ann) {
      const extensions = { device: { seed, matched } };
      const prepared = api.execution.prepare({
        principal,
        client: undefined,
        query,
        variables,
        extensions,
        mayWrite: true,
      });
      const { data, errors } =
        'operation' in prepared ? (await api.execution.run(prepared)).result : { data: undefined, errors: prepared };
      return JSON.parse(JSON.stringify({ data, errors }));
    },
    [Symbol.asyncDispose]: () => api[Symbol.asyncDispose](),
  };
}

/** Ann's device. */
export class Device {
  readonly engine: Engine;
  scopes: readonly LoadedScope[];
  outbox: readonly TestOperation[] = [];
  readonly #site: Site;
  readonly #manifest: Manifest;
  readonly #optimistic: OptimisticFunctions;
  #rows = new Map<string, RowUpdate>();
  /** With the edges of windows. */
  #loaded: readonly LoadedScope[] = [];

  constructor(site: Site, scopes: readonly LoadedScope[], optimistic: OptimisticFunctions = {}) {
    this.#site = site;
    this.#optimistic = optimistic;
    this.#manifest = manifestFor(site.definitions, Object.keys(optimistic)).manifest;
    this.scopes = scopes;
    this.engine = new Engine(this.#manifest, optimistic).extend(engineExtension);
  }

  has(collection: string, id: unknown): boolean {
    return this.#rows.has(`${collection} ${id}`);
  }

  /** Gives the engine the rows that have changed, with the present scopes and outbox. */
  async sync(): Promise<void> {
    const [former, scopes] = [this.#rows, [] as LoadedScope[]];
    this.#rows = new Map();
    for (const scope of this.scopes) {
      const { collection, where, orderBy, first } = scope;
      const type = this.#site.definitions.get(collection)?.type;
      const text = `query($where: ${type}Filter, $orderBy: [${type}Order!]) {
        page: ${collection}(where: $where, orderBy: $orderBy) { edges { cursor node { _id document { value } } } } }`;
      const edges: { cursor: string; node: { _id: string; document: SyncRow } }[] = Object(
        await this.#site.api.as(ann).run(text, { where, orderBy }),
      ).page.edges;
      for (const { node } of edges.slice(0, first))
        this.#rows.set(`${collection} ${node._id}`, [collection, node._id, node.document]);
      scopes.push({ ...scope, edge: edges[first ?? edges.length]?.cursor });
    }
    this.#loaded = scopes;
    const rows = [...new Map([...former, ...this.#rows])].flatMap(([key, [collection, id]]): RowUpdate[] =>
      JSON.stringify(former.get(key)) === JSON.stringify(this.#rows.get(key))
        ? []
        : [[collection, id, this.#rows.get(key)?.[2]]],
    );
    this.engine.update({ scopes, rows, operations: this.outbox });
  }

  /** Queues the mutation as an offline client would. */
  mutate(tried: TestOperation): Trial {
    const trial = this.engine.attempt(tried);
    if (trial.result.errors) return trial;
    this.outbox = [...this.outbox, { ...tried, matched: trial.matched }];
    this.engine.update({ operations: this.outbox });
    return trial;
  }

  /** Another engine with the same rows and outbox. */
  restarted(): Engine {
    const engine = new Engine(this.#manifest, this.#optimistic).extend(engineExtension);
    engine.update({ scopes: this.#loaded, rows: this.#rows.values(), operations: this.outbox });
    return engine;
  }
}
