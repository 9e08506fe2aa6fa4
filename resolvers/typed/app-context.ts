/** An app's resolvers get a context of tools, which hides the operation's own context and leads back to it. */
import type { Context } from '../context.ts';

export const operationKey = Symbol('operation');

export interface AppContext {
  readonly [operationKey]: Context;
}

export const operationOf = (context: Context | AppContext): Context =>
  operationKey in context ? context[operationKey] : context;
