/** The options `resolvers` and `optimistic`: the app's own code, which each engine of a client runs. */

import type { Manifest } from '../../../resolvers/manifest.ts';
import { badInput } from '../../connection/request-error.ts';
import { Engine, type OptimisticFunctions } from '../../device/engine.ts';
import type { EngineExtension } from '../../device/extension.ts';
import { isScalar, type PageResolvers } from '../../device/schema.ts';

export interface ResolverOptions {
  readonly resolvers?: PageResolvers | undefined;
  readonly optimistic?: OptimisticFunctions | undefined;
}

function entriesOf(value: unknown, name: string): [string, unknown][] {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return Object.entries(value);
  throw badInput(`${name}: pass an object, as in { Query: { me: (parent, args, tools) => … } }`);
}

/** A resolver map may give an enum the values that stand for its names. The server tells them to the device. */
const isEnum = (type: string, entries: readonly [string, unknown][]): boolean =>
  !['Query', 'Mutation'].includes(type) && entries.every(([, value]) => ['string', 'number'].includes(typeof value));

type ResolvedField = readonly [type: string, field: string];

/** @throws {RequestError} if a field's resolver is no function */
function fieldsOf(type: string, given: unknown): readonly ResolvedField[] {
  const entries = entriesOf(given, `resolvers.${type}`);
  if (isScalar(given) || type === 'Subscription' || isEnum(type, entries)) return [];
  for (const [field, resolver] of entries)
    if (typeof resolver !== 'function') throw badInput(`resolvers.${type}.${field}: pass a function`);
  return entries.filter(([field]) => !field.startsWith('__')).map(([field]) => [type, field]);
}

export class AppResolvers {
  /** The names of the custom mutations that the device queues. */
  readonly mutations: readonly string[];
  readonly #resolvers: PageResolvers | undefined;
  readonly #optimistic: OptimisticFunctions;
  readonly #extension: () => EngineExtension | undefined;
  readonly #fields: readonly ResolvedField[];
  readonly #warnings = new Set<string>();

  /**
   * @param extension returns undefined until the second chunk has loaded
   * @throws {RequestError} if an option has the wrong type
   */
  constructor(
    { resolvers, optimistic, autoSync }: ResolverOptions & { readonly autoSync?: unknown },
    extension: () => EngineExtension | undefined,
  ) {
    this.#extension = extension;
    this.#fields = entriesOf(resolvers ?? {}, 'resolvers').flatMap(([type, fields = {}]) => fieldsOf(type, fields));
    this.#resolvers = resolvers ?? (autoSync ? {} : undefined);
    this.#optimistic = optimistic ?? {};
    this.mutations = Object.keys({ ...optimistic, ...resolvers?.Mutation });
  }

  engineOf(manifest: Manifest): Engine {
    const engine = new Engine(manifest, this.#optimistic, this.#resolvers);
    const extension = this.#extension();
    return extension ? engine.extend(extension) : engine;
  }

  /**
   * Warns of each resolver that the device will not run. A missing type gets no warning, because the access rules may
   * only hide it from this user.
   */
  check({ types, mutations, subject, isUnlimited }: Manifest): void {
    for (const name of Object.keys(this.#optimistic))
      if (!mutations.includes(name)) this.#warn(`optimistic.${name}: the server has no such custom mutation`);
    // Before a sign-in, the rules hide most types and the fields that return them, so warnings would be false.
    if (subject === null && !isUnlimited) return;
    for (const [type, field] of this.#fields) {
      const described = types[type];
      if (!described || !('fields' in described) || described.shared?.[field]) continue;
      if (type === 'Mutation' && mutations.includes(field)) continue;
      const remedy = 'pass it to the definitions, or use shared(…) in extend, and let the user read its type';
      this.#warn(`resolvers.${type}.${field}: the server does not share this field with this user: ${remedy}`);
    }
  }

  #warn(text: string): void {
    if (!this.#warnings.has(text)) console.warn(text);
    this.#warnings.add(text);
  }
}
