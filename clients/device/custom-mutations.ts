/** Finds what a custom mutation does on the device. An optimistic function is a resolver without a parent. */
import { asError } from '../../common/as-error.ts';
import { TidelineError } from '../../common/errors.ts';
import { handled } from '../../common/handled.ts';
import { withInfo } from '../../resolvers/typed/resolver-info.ts';
import type { SharedResolver, writeTools } from '../../resolvers/typed/shared-tools.ts';
import type { Api } from './api.ts';
import { AppError } from './app-code.ts';
import { foreignTypeIn, pageResolver } from './custom-fields.ts';
import type { Variables } from './engine-types.ts';

type Helpers = ReturnType<typeof writeTools>;

/** As a method it takes functions that know the types of their arguments and collections. */
type OptimisticFunction = { run(args: Variables, helpers: Helpers): unknown }['run'];

/** By the name of a custom mutation: what it does on the device. */
export type OptimisticFunctions = Readonly<Record<string, OptimisticFunction | undefined>>;

export interface CustomMutation {
  readonly resolve: SharedResolver;
  /** Whether the server runs other code. */
  readonly isGuess: boolean;
}

export function customMutation(api: Api, optimistic: OptimisticFunctions, name: string): CustomMutation | undefined {
  const own = pageResolver(api, 'Mutation', name);
  if (own === undefined)
    return Object.hasOwn(optimistic, name) ? { resolve: asResolver(optimistic[name]), isGuess: true } : undefined;
  const { Mutation } = api.manifest.types;
  const isShared = Mutation && 'shared' in Mutation && Object.hasOwn(Mutation.shared ?? {}, name);
  const field = api.schema.getMutationType()?.getFields()[name];
  const foreign = field && foreignTypeIn(field);
  const informed = withInfo(own, 'Mutation', name);
  const resolve: SharedResolver = (...given) => {
    if (foreign) throw foreign;
    return informed(...given);
  };
  return { resolve, isGuess: !isShared };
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
