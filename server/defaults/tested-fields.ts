/** D51. Finds the documents for which a default changes what a rule, or the scope of a spoke, tests. */
import { StoreUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import type { CollectionDefinition, DefinedCollections, Definitions } from '../../definitions/definitions.ts';
import { impliedFieldsOf } from '../../definitions/implied-defaults.ts';
import { namedPath } from '../../definitions/renames.ts';
import { conditionsIn, testedPaths } from '../../definitions/rule-reach.ts';
import { type AccessRules, noRules, type RulePath } from '../../definitions/rules.ts';
import { rootOf } from '../../definitions/values.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import { storedState } from '../../replica/crdt/implied.ts';
import { rivalStates } from '../../replica/crdt/unsettled.ts';
import { storedPath } from '../../replica/query/filters/fields.ts';
import { impliedAt } from '../../replica/query/implied-values.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { equalValues } from '../../replica/values/value.ts';
import { recordPages } from '../../uploads/records/record-pages.ts';

/** A field with a default that access depends on. */
export interface TestedField {
  readonly definition: CollectionDefinition;
  readonly path: Path;
  /** Whether a rule for reading tests it. Such a rule also judges each version in the history. */
  readonly isTestedInVersions: boolean;
}

/** How often the default of a tested field stands in for a missing value. */
export interface MissingValues {
  /** The collection and the keypath, as users name them. */
  readonly name: string;
  readonly documents: number;
  readonly versions: number;
}

export interface Counting {
  readonly replica: Replica;
  /** Waits, and rejects if the server closes meanwhile. */
  pause(milliseconds: number): Promise<void>;
}

export function testedFields(definitions: Definitions): readonly TestedField[] {
  const forReading = rulesForReading(definitions);
  return definitions.collections.flatMap((definition) => {
    const { name } = definition;
    const implied = impliedFieldsOf(definition);
    if (implied.length === 0) return [];
    const tested = byKeypath([...testedPaths(definitions, name), ...pathsInScopes(definitions, name)]);
    const read = byKeypath(testedPaths(forReading, name));
    return [...tested]
      .filter(([, path]) => impliedAt(implied, path.slice(0, 1)).length > 0)
      .map(([keypath, path]) => ({ definition, path, isTestedInVersions: read.has(keypath) }));
  });
}

function rulesForReading({ collections, get }: Definitions): DefinedCollections {
  const reading = ({ read, history = [] }: AccessRules) => ({ ...noRules, read, history });
  const reduced = collections.map((definition) => ({
    ...definition,
    access: reading(definition.access ?? noRules),
    fieldRules: definition.fieldRules?.map((rules) => ({ ...rules, write: undefined })),
  }));
  return { collections: reduced, get, otherRules: noRules };
}

function pathsInScopes({ spokes }: Definitions, name: string): readonly RulePath[] {
  const shared = [...(spokes?.values() ?? [])].flat().filter(({ collection }) => collection === name);
  const read = shared.map(({ where }) => ({ grantee: { to: 'anyone' } as const, where }));
  return conditionsIn({ access: { ...noRules, read } }).flatMap((one) => ('path' in one ? [one.path] : []));
}

/** A keypath with a claim stands for the whole map, because each user is judged by another key. */
function byKeypath(paths: readonly RulePath[]): ReadonlyMap<string, Path> {
  const stored = paths.map((path) => {
    const claim = path.findIndex((key) => typeof key !== 'string');
    return storedPath(path.slice(0, claim < 0 ? undefined : claim).map(String));
  });
  return new Map(stored.map((path) => [formatKeypath(path), path]));
}

interface Tally extends TestedField {
  documents: number;
  versions: number;
}

/** Reads each concerned collection once, in short turns. @returns only the fields that lack a value somewhere */
export async function countMissing(
  fields: readonly TestedField[],
  counting: Counting,
): Promise<readonly MissingValues[]> {
  const tallies = fields.map((field): Tally => ({ ...field, documents: 0, versions: 0 }));
  for (const collection of new Set(fields.map(({ definition }) => definition.name))) {
    const own = tallies.filter(({ definition }) => definition.name === collection);
    const inVersions = own.filter(({ isTestedInVersions }) => isTestedInVersions);
    await countInDocuments(collection, own, counting);
    if (inVersions.length > 0) await countInVersions(collection, inVersions, counting);
  }
  return tallies
    .filter(({ documents, versions }) => documents + versions > 0)
    .map(({ definition, path, documents, versions }) => {
      const name = `${definition.name}.${formatKeypath(namedPath(rootOf(definition), path))}`;
      return { name, documents, versions };
    });
}

async function countInDocuments(collection: string, tallies: readonly Tally[], { replica, pause }: Counting) {
  // Without the index on `_id`, which comes first, each page would read the whole collection.
  while (replica.indexStatuses(collection)[0]?.entries === undefined) await pause(logLimits.heartbeatMilliseconds);
  for await (const { ids, view } of recordPages(replica, collection)) {
    for (const id of ids) {
      const document = view.get(collection, id);
      for (const tally of tallies) if (readsDefault(document, tally.path)) tally.documents += 1;
    }
    await pause(0);
  }
}

async function countInVersions(collection: string, tallies: readonly Tally[], { replica, pause }: Counting) {
  let below: number | undefined;
  /** @returns whether there may be more */
  const countSome = (): boolean => {
    let counted = 0;
    for (const version of replica.versions.ofCollection(collection, undefined, below)) {
      const sides = [version.before(), version.after()];
      for (const tally of tallies) if (sides.some((side) => readsDefault(side, tally.path))) tally.versions += 1;
      below = version.number;
      counted += 1;
      if (counted === snapshotLimits.chunkDocuments) return true;
    }
    return false;
  };
  for (;;) {
    try {
      if (!countSome()) return;
      await pause(0);
    } catch (error) {
      // The index of the history is being built.
      if (!(error instanceof StoreUnavailableError)) throw error;
      await pause(logLimits.heartbeatMilliseconds);
    }
  }
}

function readsDefault(document: StoredDocument | undefined, path: Path): boolean {
  if (document === undefined) return false;
  const stored = storedState(document.state);
  if (stored === document.state) return false;
  // R2. A rule also judges what each of two creators wrote, and one of them may have left the field out.
  const lacksValue = (rival: DocumentState) => valueAt(rival, path) == null;
  return !equalValues(valueAt(stored, path), valueAt(document.state, path)) || rivalStates(stored).some(lacksValue);
}
