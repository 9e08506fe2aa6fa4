/** The options `resolvers` and `optimistic`: the app's own code, which each engine of a client runs. */

import type { Manifest } from '../../../resolvers/manifest.ts';
import { Engine, type OptimisticFunctions } from '../../device/engine.ts';
import type { EngineExtension } from '../../device/extension.ts';
import type { PageResolvers } from '../../device/schema.ts';
import { type ResolvedField, type ResolverOptions, resolvedFieldsOf } from './resolver-options.ts';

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
  constructor({ resolvers, optimistic }: ResolverOptions, extension: () => EngineExtension | undefined) {
    this.#extension = extension;
    this.#fields = resolvedFieldsOf(resolvers);
    this.#resolvers = resolvers;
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
      if (described.guarded?.includes(field)) continue;
      if (described.isNamespace || (type === 'Mutation' && mutations.includes(field))) continue;
      const remedy = 'pass it to the definitions, or use shared(…) in extend, and let the user read its type';
      this.#warn(`resolvers.${type}.${field}: the server does not share this field with this user: ${remedy}`);
    }
  }

  #warn(text: string): void {
    if (!this.#warnings.has(text)) console.warn(text);
    this.#warnings.add(text);
  }
}
