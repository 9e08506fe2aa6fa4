/** Where resolvers meet the context of Yoga and Envelop plugins. */
import type { GraphQLField } from 'graphql';
import { memoized } from '../common/memoized.ts';
import type { Context } from '../resolvers/context.ts';

/** The `extensions` of a field whose resolver a plugin has wrapped. */
export const wrappedByPlugin = { isWrapped: true } as const;

export const isWrappedField = ({ extensions }: GraphQLField<unknown, unknown>): boolean =>
  extensions.isWrapped === wrappedByPlugin.isWrapped;

/** One for each context, as Pothos plugins keep their caches by it. */
const extended = memoized((context: Context): Context => {
  const { ofPlugins = {} } = context;
  const taken = Object.keys(ofPlugins).find((name) => name !== 'principal' && name in context);
  if (taken !== undefined) throw new Error(`a plugin adds ${taken} to the context, which has its own: rename it`);
  return { ...ofPlugins, ...context, asAdmin: () => extended(context.asAdmin()) };
});

/** The context of a custom resolver also has what plugins have put into theirs. */
export const customContext = (context: Context): Context => (context.ofPlugins ? extended(context) : context);
