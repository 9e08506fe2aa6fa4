/** Finds what the fields of a mutation do on the device. An optimistic function is a resolver without a parent. */
import { assertObjectType, getNamedType } from 'graphql';
import { asError } from '../../common/as-error.ts';
import { TidelineError } from '../../common/errors.ts';
import { handled } from '../../common/handled.ts';
import type { Sharing } from '../../resolvers/manifest.ts';
import { withInfo } from '../../resolvers/typed/resolver-info.ts';
import { firstNamesIn } from '../../resolvers/typed/second-names.ts';
import type { SharedResolver, writeTools } from '../../resolvers/typed/shared-tools.ts';
import type { Api } from './api.ts';
import { AppError } from './app-code.ts';
import type { Resolver } from './bindings.ts';
import { foreignTypeIn, pageResolver } from './custom-fields.ts';
import type { Variables } from './engine-types.ts';
import type { SelectedField } from './plan.ts';

type Helpers = ReturnType<typeof writeTools>;

/** As a method it takes functions that know the types of their arguments and collections. */
type OptimisticFunction = { run(args: Variables, helpers: Helpers): unknown }['run'];

/** By the name of a custom mutation: what it does on the device. */
export type OptimisticFunctions = Readonly<Record<string, OptimisticFunction | undefined>>;

interface CustomMutation {
  readonly resolve: SharedResolver;
  /** Whether the server runs other code. */
  readonly isGuess: boolean;
}

/** A field of a mutation operation that runs by itself: a root field, or a field of a namespace. */
export interface Step {
  readonly field: SelectedField;
  readonly type: string;
  readonly path: readonly string[];
  /** The field that leads to the namespace. */
  readonly outer: Step | undefined;
  /** Whether steps within it follow, and make its result. */
  readonly isNamespace: boolean;
  readonly work:
    | { readonly kind: 'generated' | 'property'; readonly resolve: Resolver }
    | ({ readonly kind: 'custom' } & CustomMutation)
    | { readonly kind: 'server' };
}

/** In the order in which the server runs them. */
export function stepsOf(
  api: Api,
  optimistic: OptimisticFunctions,
  fields: readonly SelectedField[],
  outer?: Step,
): readonly Step[] {
  const type = outer ? getNamedType(outer.field.type).name : 'Mutation';
  return fields.flatMap((field) => {
    // An optimistic function guesses the whole result of its field.
    const inner = pageResolver(api, type, field.name) && field.inner;
    const path = [...(outer?.path ?? []), field.key];
    const work = workOf(api, outer ? {} : optimistic, type, field);
    const step = { field, type, path, outer, isNamespace: inner !== undefined, work };
    return [step, ...stepsOf(api, optimistic, inner ?? [], step)];
  });
}

function sharingOf({ manifest }: Api, type: string, name: string): Sharing | undefined {
  const described = manifest.types[type];
  const shared = (described && 'shared' in described && described.shared) || {};
  return Object.hasOwn(shared, name) ? shared[name] : undefined;
}

function workOf(
  api: Api,
  optimistic: OptimisticFunctions,
  type: string,
  { name, resolve }: SelectedField,
): Step['work'] {
  const isProperty = name === '__typename' || sharingOf(api, type, name)?.property !== undefined;
  if (resolve && isProperty) return { kind: 'property', resolve };
  if (resolve && type === 'Mutation') return { kind: 'generated', resolve };
  const custom = customMutation(api, optimistic, type, name);
  return custom ? { kind: 'custom', ...custom } : { kind: 'server' };
}

function customMutation(
  api: Api,
  optimistic: OptimisticFunctions,
  type: string,
  name: string,
): CustomMutation | undefined {
  const own = pageResolver(api, type, name);
  if (own === undefined)
    return Object.hasOwn(optimistic, name) ? { resolve: asResolver(optimistic[name]), isGuess: true } : undefined;
  const field = assertObjectType(api.schema.getType(type)).getFields()[name];
  const foreign = field && foreignTypeIn(field);
  const informed = withInfo(own, type, name, 'mutation');
  const resolve: SharedResolver = (parent, args, tools) => {
    if (foreign) throw foreign;
    return informed(parent, firstNamesIn(field?.args ?? [])(args), tools);
  };
  return { resolve, isGuess: sharingOf(api, type, name) === undefined };
}

/** The server never runs an optimistic function, so its errors are not hidden, and a promise is only ignored. */
const asResolver =
  (run: OptimisticFunction | undefined): SharedResolver =>
  (_, args: Variables, helpers: Helpers) => {
    try {
      const value = run?.(args, helpers);
      return value instanceof Promise ? void handled(value) : value;
    } catch (error) {
      throw error instanceof TidelineError ? error : new AppError(asError(error));
    }
  };
