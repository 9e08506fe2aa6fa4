/** Wraps the hooks of a plugin, so that what this server cannot honour fails with the plugin's position. */
import type { ExecutionResult, GraphQLSchema } from 'graphql';
import { isAsyncIterable, type Plugin } from 'graphql-yoga';
import { asError } from '../../common/as-error.ts';
import { DefinitionError } from '../../common/errors.ts';
import { handled } from '../../common/handled.ts';
import type { Logger } from '../../common/logger.ts';
import { pluginFaults, pluginHooks } from '../../definitions/check-plugins.ts';
import { inTime } from '../../schema/extension.ts';
import type { ResultMarks } from './cached-results.ts';
import { notModified } from './entity-tags.ts';
import type { Outcome } from './passage.ts';

export interface Guarding {
  readonly schema: GraphQLSchema;
  readonly logger: Logger;
  /** Gets each guarded plugin, also those that others add. */
  readonly all: Set<Plugin>;
  marksOf(context: object): ResultMarks;
  readonly withLog: (context: object) => object;
}

type Payload = Readonly<Record<string, unknown>>;

const inPlace = 'the schema follows from the definitions: add to it in extend, or wrap its resolvers in place';
const identified = 'the server has read the request before its plugins: change it in a proxy, or use setParams';

/** @param name its position, such as `plugins[2]` */
export function guarded(plugin: object, name: string, guarding: Guarding): Plugin {
  const { schema, logger, all, withLog } = guarding;
  const refuse = (what: string, remedy: string): never => {
    throw new Error(`${name} calls ${what}, but ${remedy}`);
  };
  const callbacks = ({ addPlugin, serverContext }: Payload): Payload => ({
    serverContext: serverContext && withLog(serverContext),
    setSchema: (other: unknown) => other === schema || refuse('setSchema', inPlace),
    replaceSchema: (other: unknown) => other === schema || refuse('replaceSchema', inPlace),
    setRequest: () => refuse('setRequest', identified),
    addPlugin(added: object) {
      const addedName = `the plugin that ${name} adds`;
      const faults = pluginFaults(added, addedName);
      if (faults.length > 0) throw new DefinitionError(faults.join('\n'));
      if (typeof addPlugin === 'function') addPlugin(guarded(added, addedName, guarding));
    },
  });
  const call = (hook: PropertyKey, payload?: Payload): unknown => {
    const replaced = payload && Object.entries(callbacks(payload)).filter(([callback]) => callback in payload);
    return Reflect.get(plugin, hook).call(plugin, payload && { ...payload, ...Object.fromEntries(replaced ?? []) });
  };
  const atStart = (hook: string) => (payload: Payload) => {
    try {
      const done = call(hook, payload);
      if (done instanceof Promise) done.catch((err: unknown) => logger.error({ err }, `${name}.${hook} has failed`));
    } catch (cause) {
      throw new DefinitionError(`${name}.${hook}: ${asError(cause).message}`, { cause });
    }
  };
  const synchronous = (hook: string) => (payload: Payload) => {
    const after = call(hook, payload);
    if (!(after instanceof Promise)) return after;
    void handled(after);
    throw new Error(`${name}.${hook} returns a promise, which Envelop does not await: use onContextBuilding`);
  };
  // Passage limits the time of the hooks of operations.
  const bound = (hook: string) => Reflect.get(plugin, hook).bind(plugin);
  const timed = (hook: PropertyKey) => (payload?: Payload) => {
    const done = call(hook, payload);
    return done instanceof Promise ? inTime(done, `${name}.${String(hook)}`) : done;
  };
  const wrapped = <Hook extends PropertyKey>(hooks: readonly Hook[], wrap: (hook: Hook) => unknown) =>
    hooks.filter((hook) => Reflect.get(plugin, hook)).map((hook) => [hook, wrap(hook)]);
  const own: Plugin = Object.fromEntries([
    ...wrapped(pluginHooks.start, atStart),
    ...wrapped(pluginHooks.synchronous, synchronous),
    ...wrapped(pluginHooks.operation, bound),
    ...wrapped([...pluginHooks.http, ...pluginHooks.end, Symbol.dispose, Symbol.asyncDispose], timed),
    ['instrumentation', Reflect.get(plugin, 'instrumentation')],
  ]);
  skipMisses(own, guarding);
  keepMarks(own, guarding);
  all.add(own);
  return own;
}

/** An earlier plugin may have dropped the extensions, and a cache must not store the result without its mark. */
function keepMarks(plugin: Plugin, { marksOf }: Guarding): void {
  const { onExecute } = plugin;
  if (onExecute === undefined) return;
  plugin.onExecute = async (payload) => {
    const hooks = await onExecute(payload);
    if (!hooks?.onExecuteDone) return undefined;
    return {
      onExecuteDone(done) {
        if (!done.result || isAsyncIterable(done.result)) return hooks.onExecuteDone?.(done);
        const result = marksOf(payload.context).withMark(done.result);
        done.setResult(result);
        return hooks.onExecuteDone?.({ ...done, result });
      },
    };
  };
}

/** If a plugin answers with a cached result that does not fit, the operation goes on as if it had not answered. */
function skipMisses(plugin: Plugin, { marksOf }: Guarding): void {
  const { onRequest, onParams, onExecute } = plugin;
  const fits = (context: object, outcome: Outcome) =>
    !outcome || isAsyncIterable<ExecutionResult>(outcome) || !marksOf(context).isMiss(outcome);
  if (onRequest)
    plugin.onRequest = (payload) =>
      onRequest({
        ...payload,
        endResponse(response) {
          // Nothing tells which result the client has: `revalidated` decides once the answer is known.
          if (response.status !== notModified) payload.endResponse(response);
        },
      });
  if (onParams)
    plugin.onParams = (payload) =>
      onParams({
        ...payload,
        setResult(result) {
          if (fits(payload.context, result)) payload.setResult(result);
        },
        setParamsHandler: (handler) =>
          payload.setParamsHandler(async (args) => {
            const result = await handler(args);
            return fits(payload.context, result) ? result : await payload.paramsHandler(args);
          }),
      });
  if (onExecute)
    plugin.onExecute = (payload) =>
      onExecute({
        ...payload,
        setResultAndStopExecution(result) {
          if (fits(payload.context, result)) payload.setResultAndStopExecution(result);
        },
        setExecuteFn: (execute) =>
          payload.setExecuteFn(async (args) => {
            const result = await execute(args);
            return fits(payload.context, result) ? result : await payload.executeFn(args);
          }),
      });
}
