/** Lets the rules know which writes come from a mutation that `through` names. */
import { contextCacheSymbol } from '@pothos/core';
import type { GraphQLSchema } from 'graphql';
import { DefinitionError } from '../common/errors.ts';
import { suggestion } from '../definitions/check-conditions.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { mutationsNamedBy, namedMutations, writeRuleLists } from '../definitions/named-mutations.ts';
import type { Context } from '../resolvers/context.ts';
import { isCustomField } from './extension.ts';
import { type MutationField, mutationFields, rootOfPath } from './mutation-fields.ts';
import { cacheKeyOf } from './plugin-context.ts';
import { wrapField } from './wrappers.ts';

export const customMutations = (schema: GraphQLSchema): readonly MutationField[] =>
  mutationFields(schema).filter(({ field }) => isCustomField(field));

/** By the place of a root field in one execution: its name, if a rule has it. */
const namedRoots = new WeakMap<object, string>();

/** @throws {DefinitionError} a rule names something else than a custom mutation */
export function nameMutations(schema: GraphQLSchema, definitions: Definitions): void {
  const named = namedMutations(definitions.collections);
  if (named.size === 0) return;
  checkNames(schema, definitions);
  for (const { name, field } of customMutations(schema).filter((one) => named.has(one.name) || one.name.includes('.')))
    wrapField(field, {
      wrap: (resolve) => (source, args, context, info) => {
        if (info.path.prev === undefined) namedRoots.set(info.path, name);
        // The name of a namespace's root field stands for each field within that has no rule of its own.
        const mutation = named.has(name) ? name : namedRoots.get(rootOfPath(info.path));
        return resolve(source, args, mutation === undefined ? context : contextOf(mutation, context), info);
      },
    });
}

/** Only the mutation's own resolver gets this context. Other root fields, and those of its result, do not. */
function contextOf(mutation: string, context: Context): Context {
  const caches = { [contextCacheSymbol]: cacheKeyOf(context) };
  return { ...context, ...caches, transaction: context.transaction?.through(mutation) };
}

function checkNames(schema: GraphQLSchema, { collections }: Definitions): void {
  const custom = customMutations(schema).map(({ name }) => name);
  const faults = collections.flatMap((definition) =>
    writeRuleLists(definition).flatMap(({ place, rules }) =>
      mutationsNamedBy(rules)
        .filter((name) => !custom.includes(name))
        .map((name) => `collection ${JSON.stringify(definition.name)}: ${place}: ${problemOf(name, custom, schema)}`),
    ),
  );
  if (faults.length > 0) throw new DefinitionError(faults.join('\n'));
}

function problemOf(name: string, custom: readonly string[], schema: GraphQLSchema): string {
  const isGenerated = Object.hasOwn(schema.getMutationType()?.getFields() ?? {}, name);
  if (isGenerated)
    return `through names ${name}, which is a generated mutation: name a custom one, or leave out through`;
  const remedy = custom.length === 0 ? 'add it with typeDefs or extend' : suggestion(name, custom);
  return `through names ${name}, which is not a mutation of the schema: ${remedy}`;
}
