/** What `doctor` says about the checks of an app's own code, from what that code reads and writes. */
import type { GraphQLSchema } from 'graphql';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import type { Footprint } from '../../resolvers/typed/footprint.ts';
import { footprintsInRuns, footprintsInTexts, readsOfBeforeCommit } from '../../schema/mutation-footprints.ts';
import { judgeBypasses } from './bypass-findings.ts';
import { judgeHiddenRows } from './hidden-row-findings.ts';
import { judgeSharedChecks } from './shared-check-findings.ts';

/** The mutations that use a collection in one way. */
type Users = (use: keyof Footprint, collection: string) => readonly string[];

/** Needs no running server. */
export function mutationFindingsInTexts(schema: GraphQLSchema, definitions: Definitions): readonly Finding[] {
  const texts = footprintsInTexts(schema, definitions);
  const users: Users = (use, collection) => [...texts.keys()].filter((one) => texts.get(one)?.[use].has(collection));
  const judges = (collection: string) =>
    definitions.collections
      .filter((definition) => !definition.merges && readsOfBeforeCommit(definition).read.includes(collection))
      .map(({ name }) => `the beforeCommit of ${name}`);
  return [
    ...judgeBypasses(definitions, (name) => users('written', name)),
    ...judgeHiddenRows(definitions, (name) => users('partlySeen', name), [texts]),
    ...judgeSharedChecks(definitions, (name) => [...users('checked', name), ...judges(name)]),
  ];
}

/** Leaves out what `mutationFindingsInTexts` finds. */
export function mutationFindingsInRuns(schema: GraphQLSchema, definitions: Definitions): readonly Finding[] {
  const texts = footprintsInTexts(schema, definitions);
  const runs = footprintsInRuns(schema);
  const users: Users = (use, collection) =>
    [...runs.keys()].filter((one) => runs.get(one)?.[use].has(collection) && !texts.get(one)?.[use].has(collection));
  return [
    ...judgeBypasses(definitions, (name) => users('written', name)),
    ...judgeHiddenRows(definitions, (name) => users('partlySeen', name), [texts, runs]),
    ...judgeSharedChecks(definitions, (name) => users('checked', name)),
  ];
}
