/** Gives a shared resolver its fourth argument, which guards of existing servers read. */
import type { ResolverInfo } from '../../definitions/shared-resolvers.ts';
import type { SharedResolver } from './shared-tools.ts';

type InformedResolver = (parent: unknown, args: unknown, tools: object, info: ResolverInfo) => unknown;

/** The info depends only on the field, so that the server and a device compute the same value in any operation. */
export function withInfo(resolver: InformedResolver, type: string, fieldName: string): SharedResolver {
  const operation = type === 'Mutation' ? 'mutation' : 'query';
  const info: ResolverInfo = { fieldName, parentType: { name: type }, operation: { operation } };
  return (parent, args, tools) => resolver(parent, args, tools, info);
}
