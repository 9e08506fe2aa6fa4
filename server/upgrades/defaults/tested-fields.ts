import type { CollectionDefinition, DefinedCollections, Definitions } from '../../../definitions/definitions.ts';
import { impliedFieldsOf } from '../../../definitions/implied-defaults.ts';
import { conditionsIn, testedPaths } from '../../../definitions/rule-reach.ts';
import { type AccessRules, noRules, type RulePath } from '../../../definitions/rules.ts';
import { storedPath } from '../../../replica/query/filters/fields.ts';
import { impliedAt } from '../../../replica/query/implied-values.ts';
import { formatKeypath, type Path } from '../../../replica/values/keypath.ts';

/** A field with a default that access depends on. */
export interface TestedField {
  readonly definition: CollectionDefinition;
  readonly path: Path;
  /** Whether a rule for reading tests it. Such a rule also judges the versions in the history, and stored events. */
  readonly isTestedInVersions: boolean;
}

/** Without an answer in `api.readDefaults`, defaults count only once they are known to open no document. */
export const leavesQuestionOpen = ({ api }: Definitions): boolean =>
  api.readDefaults && api.stated.readDefaults === undefined;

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
