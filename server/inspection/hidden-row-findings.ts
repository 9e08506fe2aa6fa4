/** What `doctor` says if read rules can hide from a mutation's check the very documents that it looks for. */
import { type Formula, grantedTo, implies, isSignedIn, or } from '../../access/formulas.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { writeActions } from '../../definitions/named-mutations.ts';
import { noRules } from '../../definitions/rules.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { type Footprints, readsOfBeforeCommit } from '../../schema/mutation-footprints.ts';
import { advice } from './findings.ts';

/**
 * @param checkersOf the mutations whose queries of a collection are not known to imply its read rules
 * @param footprints tell what the mutations write
 */
export function judgeHiddenRows(
  definitions: Definitions,
  checkersOf: (collection: string) => readonly string[],
  footprints: readonly Footprints[],
): readonly Finding[] {
  const writtenBy = (mutation: string) =>
    definitions.collections.filter(({ name }) => footprints.some((all) => all.get(mutation)?.written.has(name)));
  return definitions.collections.flatMap((queried) => {
    const { name } = queried;
    const misled = checkersOf(name).filter((mutation) => canMissRows(mutation, queried, writtenBy(mutation)));
    if (misled.length === 0) return [];
    return advice(
      `The checks of ${misled.join(', ')} miss the ${name} that the read rules hide from the caller: check in a beforeCommit, which sees all ${name}, or read them with asAdmin`,
    );
  });
}

function canMissRows(mutation: string, queried: CollectionDefinition, written: readonly CollectionDefinition[]) {
  const queriesToo = (definition: CollectionDefinition) =>
    readsOfBeforeCommit(definition).queried.includes(queried.name);
  if ([queried, ...written].some(queriesToo)) return false;
  // A check guards the writes to its own collection, and not those that go with them, such as entries of a journal.
  const guarded = written.includes(queried) ? [queried] : written;
  const callers = guarded.length === 0 ? isSignedIn : or(guarded.map((one) => writersOf(one, mutation)));
  return !implies(callers, readersOfAll(queried));
}

function writersOf({ access = noRules }: CollectionDefinition, mutation: string): Formula {
  const rules = writeActions.flatMap((action) => [...access[action]]);
  return or(
    rules.filter(({ through }) => through?.includes(mutation) ?? true).map(({ grantee }) => grantedTo(grantee)),
  );
}

const readersOfAll = ({ access = noRules }: CollectionDefinition): Formula =>
  or(access.read.filter(({ where }) => where === undefined).map(({ grantee }) => grantedTo(grantee)));
