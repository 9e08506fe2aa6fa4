/** Checks the options `typeDefs`, `resolvers`, `serverResolvers` and `directives`. */

import { isRecord } from '../common/is-record.ts';
import type { DirectiveFunction, OwnSchema, ResolverMap, TypeDocument } from './own-schema.ts';

const mapNames = ['resolvers', 'serverResolvers'] as const;

/** Checks only the shape of the options. Whether the resolvers fit the SDL shows when the schema is built. */
export function checkOwnSchema(options: Readonly<Record<string, unknown>>, faults: string[]): OwnSchema | undefined {
  if (options.typeDefs === undefined) {
    for (const name of mapNames.filter((one) => options[one] !== undefined))
      faults.push(`${name} needs typeDefs: add the SDL of its fields, or use them in extend`);
    if (options.directives !== undefined) faults.push('directives needs typeDefs: add the SDL, or remove the option');
    return undefined;
  }
  const given: readonly unknown[] = [options.typeDefs].flat(Number.POSITIVE_INFINITY);
  const typeDefs = given.filter(isSdl);
  if (given.length === 0 || typeDefs.length < given.length)
    faults.push('typeDefs must be SDL: a string, a document as gql or parse makes it, or a list of these');
  return {
    typeDefs,
    resolvers: checkMap('resolvers', options.resolvers, faults),
    serverResolvers: checkMap('serverResolvers', options.serverResolvers, faults),
    directives: checkDirectives(faults, options.directives),
  };
}

const isEntry = (value: unknown): value is 'ignored' | DirectiveFunction =>
  value === 'ignored' || typeof value === 'function';

function checkDirectives(faults: string[], given: unknown = {}): OwnSchema['directives'] {
  if (!isRecord(given)) faults.push("directives must be an object, such as { cacheControl: 'ignored' }");
  const entries = new Map<string, 'ignored' | DirectiveFunction>();
  for (const [name, entry] of Object.entries(isRecord(given) ? given : {}))
    if (isEntry(entry)) entries.set(name, entry);
    else faults.push(`directives.${name} must be 'ignored', or a function: (resolve, args) => resolve`);
  return entries;
}

function isSdl(value: unknown): value is string | TypeDocument {
  if (typeof value === 'string') return true;
  return isRecord(value) && value.kind === 'Document' && Array.isArray(value.definitions);
}

function checkMap(name: string, given: unknown, faults: string[]): ResolverMap {
  if (given === undefined) return {};
  if (!isRecord(given)) {
    faults.push(`${name} must be one object, such as { Query: { me: … } }: merge a list of maps first`);
    return {};
  }
  const entries: [string, unknown][] = Object.entries(given);
  for (const [type, members] of entries)
    if (members !== undefined && !isRecord(members))
      faults.push(`${name}.${type} must be an object with a resolver for each field`);
  return Object.fromEntries(entries.flatMap(([type, members]) => (isRecord(members) ? [[type, members]] : [])));
}
