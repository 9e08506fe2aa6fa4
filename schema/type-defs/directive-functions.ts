/** Wraps the resolvers of `typeDefs` in the functions of their directives. */
import { type GraphQLObjectType, getDirectiveValues, print } from 'graphql';
import { asError } from '../../common/as-error.ts';
import type { DirectiveFunction, OwnSchema, ServerResolver } from '../../definitions/own-schema.ts';
import type { Guard } from '../guards.ts';
import type { DirectiveUse } from './directive-uses.ts';
import { placeOf } from './sdl.ts';

export interface BoundGuard extends Guard {
  readonly use: DirectiveUse;
  readonly wrap: DirectiveFunction;
}

export class DirectiveFunctions {
  /** By their owner. */
  readonly #guards: ReadonlyMap<string, readonly BoundGuard[]>;
  readonly #faults: string[];

  /** @param faults gets those of arguments, and later those of the functions */
  constructor(uses: readonly DirectiveUse[], entries: OwnSchema['directives'], faults: string[]) {
    this.#faults = faults;
    const guards = uses.flatMap((use) => {
      const wrap = entries.get(use.directive.name);
      return typeof wrap === 'function' ? this.#guardOf(use, wrap) : [];
    });
    this.#guards = Map.groupBy(guards, ({ owner }) => owner);
  }

  /** Those that stand on a type such as `User`, or on a field such as `User.email`. */
  on(owner: string): readonly BoundGuard[] {
    return this.#guards.get(owner) ?? [];
  }

  /**
   * In the order in which they run: types before fields, an interface before the type, and then as written. Schemas
   * often repeat the directive of an interface at each type, so a repetition with equal arguments runs once.
   */
  of(type: GraphQLObjectType, field: string): readonly BoundGuard[] {
    const owners = [...type.getInterfaces().filter((one) => field in one.getFields()), type].map(({ name }) => name);
    const all = [...owners, ...owners.map((owner) => `${owner}.${field}`)].flatMap((owner) => this.on(owner));
    const isRepeated = (guard: BoundGuard, place: number) =>
      all.slice(0, place).some((one) => one.owner !== guard.owner && print(one.use.node) === print(guard.use.node));
    return all.filter((guard, place) => !isRepeated(guard, place));
  }

  wrap(resolve: ServerResolver, guards: readonly BoundGuard[]): ServerResolver {
    return guards.reduceRight((inner, guard) => this.#wrapOnce(inner, guard), resolve);
  }

  #guardOf(use: DirectiveUse, wrap: DirectiveFunction): BoundGuard | [] {
    const { node, directive, target } = use;
    if (target === undefined) return [];
    const owner = target.field === undefined ? target.type : `${target.type}.${target.field}`;
    try {
      const args = { ...getDirectiveValues(directive, { directives: [node] }) };
      return { name: directive.name, args, owner, use, wrap };
    } catch (error) {
      this.#fault(use, asError(error).message);
      return [];
    }
  }

  #wrapOnce(resolve: ServerResolver, { name, args, use, wrap }: BoundGuard): ServerResolver {
    try {
      const wrapped = wrap(withAllArguments(resolve, name), args);
      if (typeof wrapped === 'function') return (...given) => wrapped(...given);
      this.#fault(use, `directives.${name} must return a resolver: (resolve, args) => (…) => resolve(…)`);
    } catch (error) {
      this.#fault(use, `directives.${name} has failed: ${asError(error).message}`);
    }
    return resolve;
  }

  /** The directive of a type meets the same fault at each field. */
  #fault({ node }: DirectiveUse, problem: string): void {
    const fault = `${placeOf(node)}: ${problem}`;
    if (!this.#faults.includes(fault)) this.#faults.push(fault);
  }
}

const withAllArguments =
  (resolve: ServerResolver, directive: string): ServerResolver =>
  (parent, args, context, info) => {
    if (info === undefined)
      throw new TypeError(`directives.${directive} must pass on all four: resolve(parent, args, context, info)`);
    return resolve(parent, args, context, info);
  };
