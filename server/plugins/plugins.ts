/**
 * Starts the site's plugins in a Yoga server of their own. It has no port: each operation of each transport passes
 * through its hooks, and its engine is our execution. docs/guide/plugins.md
 */
import { type GraphQLSchema, getOperationAST } from 'graphql';
import { composeInstrumentation, createYoga, type GraphQLParams, getInstrumented, type Plugin } from 'graphql-yoga';
import type { Logger } from '../../common/logger.ts';
import { checkOneGraphql } from './graphql-copies.ts';
import { type Guarding, guarded } from './guarded-plugin.ts';
import { contextsWith, pluginLog } from './log.ts';
import type { Outcome, Passage, PluginContext } from './passage.ts';
import { pluginError } from './results.ts';
import { wrappingResolvers } from './wrapped-resolvers.ts';

export class Plugins {
  /** In their order, with those that plugins have added. */
  readonly list: readonly Plugin[];
  readonly #yoga: ReturnType<typeof createYoga<object>>;
  readonly #instrumentation: Plugin['instrumentation'];
  readonly #passages = new WeakMap<object, Passage>();
  readonly #logger: Logger;

  /** @throws {DefinitionError} a plugin fails, or asks for what the server cannot do */
  constructor(given: readonly unknown[], schema: GraphQLSchema, logger: Logger) {
    checkOneGraphql();
    const all = new Set<Plugin>();
    const marksOf: Guarding['marksOf'] = (context) => this.#passageOf(context).marks;
    const log = pluginLog(logger);
    const guarding = { schema, logger, all, marksOf, withLog: contextsWith(log) };
    const own = given.flatMap((one, at) => (one ? [guarded(one, `plugins[${at}]`, guarding)] : []));
    let ordered: readonly object[] = [];
    const last: Plugin = {
      onPluginInit({ plugins }: { readonly plugins: readonly object[] }) {
        ordered = plugins;
      },
      onParams: ({ context, params, setParams }) => setParams(this.#passageOf(context).withText(params)),
    };
    this.#logger = logger;
    this.#yoga = wrappingResolvers(schema, () =>
      createYoga<object>({
        schema,
        plugins: [this.#engine(), ...own, last],
        logging: log,
        extraParamNames: ['documentId'],
        // It would keep the verdict of a rule that depends on the caller.
        parserAndValidationCache: false,
        maskedErrors: false,
      }),
    );
    this.list = ordered.filter((plugin) => all.has(plugin));
    this.#instrumentation = composeInstrumentation(this.list.flatMap(({ instrumentation }) => instrumentation ?? []));
  }

  get fetchAPI() {
    return this.#yoga.fetchAPI;
  }

  /** Lets work continue after its operation; `close` waits for it. */
  readonly waitUntil = (work: unknown): void => this.#yoga.waitUntil(Promise.resolve(work).then());

  /** Runs the hooks of one operation. */
  async pass(passage: Passage, params: GraphQLParams, context: PluginContext): Promise<Outcome> {
    const { request } = context;
    this.#passages.set(context, passage);
    const run = () => this.#yoga.getResultForParams({ params, request }, context);
    const members = { params, waitUntil: this.waitUntil, log: this.#yoga.log };
    const measured = { context: Object.assign(context, members), request };
    return await getInstrumented(measured).asyncFn(this.#instrumentation?.operation, run)();
  }

  async close(): Promise<void> {
    try {
      await this.#yoga.dispose();
    } catch (err) {
      this.#logger.error({ err }, 'a plugin could not be disposed of');
    }
  }

  #engine(): Plugin {
    return {
      onParams: ({ setParamsHandler }) => setParamsHandler(({ params, context }) => this.#envelop(params, context)),
      onParse: ({ context, setParseFn }) => setParseFn((source) => this.#passageOf(context).parse(source)),
      onValidate: ({ context, setValidationFn }) =>
        setValidationFn((schema, document, rules) => this.#passageOf(context).validate(schema, document, rules)),
      onExecute: ({ context, setExecuteFn }) => setExecuteFn(this.#passageOf(context).engine()),
      onSubscribe: ({ context, setSubscribeFn }) => setSubscribeFn(this.#passageOf(context).engine()),
    };
  }

  /** Yoga's own handler would turn the error that ends a subscription into an event. */
  async #envelop(params: GraphQLParams, context: object): Promise<NonNullable<Outcome>> {
    const { query = '', operationName, variables: variableValues } = params;
    try {
      const enveloped = this.#yoga.getEnveloped(Object.assign(context, { params }));
      const { schema } = enveloped;
      const document = enveloped.parse(query);
      const errors = enveloped.validate(schema, document);
      if (errors.length > 0) return { errors };
      const args = { schema, document, operationName, variableValues, contextValue: await enveloped.contextFactory() };
      const isSubscription = getOperationAST(document, operationName)?.operation === 'subscription';
      return await (isSubscription ? enveloped.subscribe(args) : enveloped.execute(args));
    } catch (error) {
      return { errors: [pluginError(error, this.#logger)] };
    }
  }

  #passageOf(context: object): Passage {
    const passage = this.#passages.get(context);
    if (passage !== undefined) return passage;
    throw new Error('a plugin runs an operation by getEnveloped, without a caller: send it to /graphql instead');
  }
}
