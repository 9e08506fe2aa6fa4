/**
 * One passage of an operation through the plugins: the functions that Envelop calls between their hooks. Whatever the
 * plugins do, only what the execution has prepared is run, so its limits and checks always hold.
 */
import {
  type DocumentNode,
  type ExecutionArgs,
  type ExecutionResult,
  GraphQLError,
  type GraphQLSchema,
  print,
  type Source,
  specifiedRules,
  type ValidationRule,
  validate,
} from 'graphql';
import type { GraphQLParams } from 'graphql-yoga';
import { LRUCache } from 'lru-cache';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Execution } from '../execution/execution.ts';
import type { Spending } from '../execution/spending.ts';
import { parsedDocument } from '../operation/operation-cache.ts';
import type { PersistedDocuments } from '../operation/persisted-documents.ts';
import { type OperationRequest, Prepared } from '../operation/request.ts';
import type { ResultMarks } from './cached-results.ts';
import { parametersOf } from './fetch-api.ts';

export interface PassageServices {
  readonly schema: GraphQLSchema;
  readonly execution: Execution;
  readonly documents: PersistedDocuments;
  readonly spending: Spending;
}

export interface PluginContext {
  readonly request: Request;
}

export type Outcome = ExecutionResult | AsyncIterable<ExecutionResult> | undefined;

/** All callers get the same document, so it is frozen. Plugins remember what they derive from it by its identity. */
const documentsByText = new LRUCache<string, DocumentNode>({
  maxSize: operationLimits.cachedQueryCharacters,
  sizeCalculation: (_, text) => text.length,
});

function frozen<Node extends object>(node: Node): Node {
  for (const [key, member] of Object.entries(node)) if (key !== 'loc' && member instanceof Object) frozen(member);
  return Object.freeze(node);
}

export class Passage {
  /** True once the execution knows of the request: it has then counted and audited it. */
  isReported = false;
  /** True once the plugins are asked whether to execute. */
  isValid = false;
  readonly #deadline = Promise.withResolvers<never>();
  /** Rejects once the plugins have taken too long. The time of the execution does not count. */
  readonly late = this.#deadline.promise;
  readonly marks: ResultMarks;
  readonly #services: PassageServices;
  readonly #execute: (prepared: Prepared) => Promise<Outcome>;
  readonly #sent: GraphQLParams['variables'];
  #request: OperationRequest;
  /** The document of the request's text. */
  #document: DocumentNode | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isOver = false;

  constructor(
    services: PassageServices,
    request: OperationRequest,
    execute: (prepared: Prepared) => Promise<Outcome>,
    marks: ResultMarks,
  ) {
    this.marks = marks;
    this.#services = services;
    this.#request = request;
    this.#sent = request.variables ?? undefined;
    this.#execute = execute;
    this.#awaitPlugins();
  }

  /** The first plugin gets the text of a persisted document already: a cache would take all of them for one. */
  params(): GraphQLParams {
    const request = this.#request;
    this.#services.spending.checkTime(request);
    try {
      if (request.query === '') this.#request = { ...request, query: this.#services.documents.textOf(request) };
    } catch {
      // A plugin may know the document. Otherwise `withText` throws.
    }
    return { ...parametersOf(this.#request), query: this.#request.query || undefined };
  }

  /** The parameters that the plugins have left, with the text that will run. @throws {GraphQLError} */
  withText(params: GraphQLParams): GraphQLParams {
    const { query = '', operationName, variables, extensions = this.#request.extensions } = params;
    const asked = { ...this.#request, query, operationName, variables, extensions };
    const ofPlugin = { documentId: undefined, extensions: { ...extensions, persistedQuery: undefined } };
    const request = query === this.#request.query ? asked : { ...asked, ...ofPlugin };
    this.#request = { ...request, query: this.#services.documents.textOf(request) };
    return { ...params, query: this.#request.query };
  }

  /** @throws {GraphQLError} */
  parse(source: string | Source): DocumentNode {
    const text = typeof source === 'string' ? source : source.body;
    const document = documentsByText.get(text) ?? this.#metered(() => parsedDocument(text));
    if (document instanceof GraphQLError) throw document;
    if (!Object.isFrozen(document)) documentsByText.set(text, frozen(document));
    if (text === this.#request.query) this.#document = document;
    return document;
  }

  /** The execution remembers the verdict of the specified rules. Those of plugins run for each request. */
  validate(schema: GraphQLSchema, document: DocumentNode, rules: readonly ValidationRule[] = []) {
    const prepared = this.#prepare(document, this.#request);
    if (!(prepared instanceof Prepared)) return prepared;
    const added = rules.filter((rule) => !specifiedRules.includes(rule));
    return added.length === 0 ? [] : this.#metered(() => validate(schema, document, added));
  }

  /** The function that executes or subscribes. */
  engine(): (args: ExecutionArgs) => Promise<Outcome> {
    this.isValid = true;
    return async ({ schema, document, operationName, variableValues: variables, contextValue }) => {
      if (this.#isOver) throw new Error('a plugin executes an operation that has been answered');
      if (schema !== this.#services.schema) throw new Error('a plugin executes an operation with another schema');
      // A retry is known by the variables that its client sends.
      const sentVariables = variables === this.#sent ? undefined : (this.#sent ?? {});
      const request = { ...this.#request, operationName, variables, sentVariables, ofPlugins: Object(contextValue) };
      const prepared = this.#prepare(document, request);
      if (!(prepared instanceof Prepared)) return { errors: prepared };
      this.isReported = true;
      clearTimeout(this.#timer);
      return await this.#execute(prepared).finally(() => this.#awaitPlugins());
    };
  }

  end(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
  }

  #prepare(document: DocumentNode, request: OperationRequest): Prepared | readonly GraphQLError[] {
    const rewritten = document === this.#document ? undefined : print(document);
    const prepared = this.#services.execution.prepare({ ...request, rewritten });
    this.isReported ||= !(prepared instanceof Prepared);
    return prepared;
  }

  #awaitPlugins(): void {
    const milliseconds = operationLimits.customResolverMilliseconds;
    const expire = () => this.#deadline.reject(new Error(`the plugins have no result after ${milliseconds} ms`));
    clearTimeout(this.#timer);
    if (!this.#isOver) this.#timer = setTimeout(expire, milliseconds).unref();
  }

  #metered<Value>(work: () => Value): Value {
    const meter = this.#services.spending.meter(this.#request);
    const begun = meter?.begin() ?? 0;
    try {
      return work();
    } finally {
      meter?.took(begun);
    }
  }
}
