/** Where resolvers meet the context of Yoga and Envelop plugins. */
import { contextCacheSymbol } from '@pothos/core';
import type { GraphQLField } from 'graphql';
import type { Context } from '../resolvers/context.ts';

/** The `extensions` of a field whose resolver a plugin has wrapped. */
export const wrappedByPlugin = { isWrapped: true } as const;

export const isWrappedField = ({ extensions }: GraphQLField<unknown, unknown>): boolean =>
  extensions.isWrapped === wrappedByPlugin.isWrapped;

/** What plugins have put into their context. @throws {Error} one of its names is taken */
export function pluginMembers(context: Context): object | undefined {
  const { ofPlugins } = context;
  const taken = ofPlugins && Object.keys(ofPlugins).find((name) => name !== 'principal' && name in context);
  if (taken !== undefined) throw new Error(`a plugin adds ${taken} to the context, which has its own: rename it`);
  return ofPlugins;
}

/** Pothos plugins keep their caches by context. A copy for one resolver has its original's key, and shares them. */
export const cacheKeyOf = (context: Context): unknown =>
  contextCacheSymbol in context ? context[contextCacheSymbol] : context;
