/** Checks the site options `plugins` and `pothos`. A hook that nothing calls would silently do nothing. */

import { isRecord } from '../common/is-record.ts';
import { suggestion } from './check-conditions.ts';
import type { PothosOptions } from './definitions.ts';

/** The hooks of Envelop and Yoga, by what they concern. */
export const pluginHooks = {
  start: ['onPluginInit', 'onSchemaChange', 'onYogaInit'],
  /** Envelop does not await these. */
  synchronous: ['onEnveloped', 'onParse', 'onValidate'],
  operation: ['onParams', 'onContextBuilding', 'onExecute', 'onSubscribe', 'onExecutionResult'],
  http: ['onRequest', 'onRequestParse', 'onResultProcess', 'onResponse'],
  end: ['onDispose'],
};

const hooks = Object.values(pluginHooks).flat();

const forApollo = 'belongs to a plugin of Apollo Server: use one for Yoga or Envelop';
const remedies: Readonly<Record<string, string>> = {
  onResolverCalled: 'is no longer a hook of Envelop: use useOnResolve of @envelop/on-resolve',
  requestDidStart: forApollo,
  serverWillStart: forApollo,
};

/** Entries such as `isProduction && plugin` may be left out. */
export function checkPlugins(given: unknown, faults: string[]): readonly unknown[] | undefined {
  if (given === undefined) return undefined;
  if (!Array.isArray(given)) {
    faults.push('plugins must be a list of Yoga or Envelop plugins, such as [useDepthLimit({ maxDepth: 10 })]');
    return undefined;
  }
  faults.push(...given.flatMap((plugin, place) => (plugin ? pluginFaults(plugin, `plugins[${place}]`) : [])));
  return given.some(Boolean) ? given : undefined;
}

export function pluginFaults(plugin: unknown, name: string): readonly string[] {
  if (typeof plugin === 'function') return [`${name} is a function: call it, and list the plugin that it returns`];
  if (typeof plugin === 'string') return [`${name} is a name: list a plugin of Pothos in pothos.plugins`];
  if (plugin instanceof Promise) return [`${name} is a promise: await it`];
  if (!isRecord(plugin)) return [`${name} must be an object with hooks, such as { onExecute() { … } }`];
  return membersOf(plugin).flatMap((hook) => {
    if (hooks.includes(hook))
      return plugin[hook] == null || typeof plugin[hook] === 'function' ? [] : `${name}.${hook} must be a function`;
    if (Object.hasOwn(remedies, hook)) return `${name}.${hook} ${remedies[hook]}`;
    const isHook = /^on[A-Z]/.test(hook) && typeof plugin[hook] === 'function';
    return isHook ? `${name}.${hook} is not a hook that this server calls: ${suggestion(hook, hooks)}` : [];
  });
}

/** Also the methods of its class. */
const membersOf = (value: object | null): readonly string[] =>
  value === null
    ? []
    : [...new Set([...Object.getOwnPropertyNames(value), ...membersOf(Object.getPrototypeOf(value))])];

/** These options of the builder would change the generated types. */
const fixedOptions = ['defaults', 'defaultFieldNullability', 'defaultInputFieldRequiredness'];

export function checkPothos(given: unknown, faults: string[]): PothosOptions | undefined {
  if (given === undefined) return undefined;
  const plugins = isRecord(given) ? given.plugins : undefined;
  if (!isRecord(given) || !Array.isArray(plugins) || !plugins.every((name) => typeof name === 'string')) {
    faults.push('pothos must be the options of a Pothos builder: { plugins: [ScopeAuthPlugin], scopeAuth: { … } }');
    return undefined;
  }
  for (const name of fixedOptions.filter((option) => given[option] !== undefined))
    faults.push(`pothos.${name} would change the generated types: set nullable or required on your own fields`);
  if (plugins.includes('relay'))
    faults.push('pothos.plugins: relay adds Node, node and PageInfo, which the schema has already: leave it out');
  return { ...given, plugins };
}
