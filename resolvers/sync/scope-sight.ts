/**
 * The sight of a scope is a hash of all that decides its rows for one user, apart from the stored documents.
 *
 * Equal sights give equal rows at every version. So a scope resumes from its token across a deploy, or a change of
 * claims, that leaves its sight alone. A row has only the defined fields (A40), so a deploy that adds or removes a
 * field changes the sight of its collection, unless that is schemaless.
 */
import type { Rights } from '../../access/rights.ts';
import { conditionsOf, type ReadFrom } from '../../access/rule-filter.ts';
import { fieldsReadBy } from '../../access/rule-timeline.ts';
import { sightRules } from '../../access/sight.ts';
import { shortHash, textOf } from '../../access/text.ts';
import { conflictsPathOf } from '../../definitions/conflicts.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { fileFieldsOf } from '../../definitions/file-fields.ts';
import { impliedFieldsOf } from '../../definitions/implied-defaults.ts';
import { namesRead, renamedFields } from '../../definitions/stray-values.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { impliedAt } from '../../replica/query/implied-values.ts';
import { onlyComplete } from '../complete.ts';
import { type TypedInput, typedFilter } from '../typed/filters.ts';

interface Viewer {
  readonly definitions: Definitions;
  readonly replica: { readonly rights: Rights };
}

/** What a filter asks of each collection. The last query is of the scope's own documents. */
export type ScopeQueries = readonly ReadFrom[];

/** The sights of one user's scopes. Most scopes of a device are of a few collections, so it looks at each once. */
export class Sights {
  readonly #viewer: Viewer;
  readonly #byCollection = new Map<string, readonly unknown[]>();

  constructor(viewer: Viewer) {
    this.#viewer = viewer;
  }

  /** A hash of the sight. It reads no document, and leaves out the order and size of a window. */
  of(definition: CollectionDefinition, queries: ScopeQueries): string {
    const collections = new Set(queries.map(({ collection }) => collection));
    const documents = [...collections].map((collection) => this.#ofDocuments(collection));
    const references = queries.length > 1 ? reverseReferencesAmong(this.#viewer, collections) : [];
    return shortHash(textOf([queries, references, documents, conflictsPathOf(definition), fileNames(definition)]));
  }

  #ofDocuments(collection: string): readonly unknown[] {
    return this.#byCollection.getOrInsertComputed(collection, () => documentSight(this.#viewer, collection));
  }
}

/** The ids behind references are data, so their lists stay empty. @throws {BadUserInputError} */
export function scopeQueriesOf(
  definitions: Definitions,
  definition: CollectionDefinition,
  where: TypedInput | undefined,
): ScopeQueries {
  const queries: ReadFrom[] = [];
  const matching = (collection: string, filter: Filter | undefined) => {
    queries.push({ collection, filter });
    return [];
  };
  const filter = atOnce(typedFilter(definition, where, { definitions, reader: { matching } }));
  queries.push({ collection: definition.name, filter: onlyComplete(definition, filter) });
  return queries;
}

/** The query behind a reverse field does not name the reference that leads back. */
const reverseReferencesAmong = ({ definitions }: Viewer, collections: ReadonlySet<string>) =>
  [...collections].map((name) =>
    (definitions.get(name)?.referencedBy ?? []).filter(({ collection }) => collections.has(collection)),
  );

/** What decides which documents of a collection the user sees, and with which values. */
function documentSight({ definitions, replica: { rights } }: Viewer, collection: string) {
  const impliedIn = (name: string) => {
    const definition = definitions.get(name);
    return definition ? impliedFieldsOf(definition) : [];
  };
  const rules = sightRules(rights, collection);
  const fieldsRead = fieldsReadBy(collection, conditionsOf(rules));
  const impliedInRules = Array.from(fieldsRead, ([name, fields]) => impliedAt(impliedIn(name), fields));
  return [rules, rights.hidden(collection), impliedIn(collection), impliedInRules];
}

/** The names under which a row's files are found. */
function fileNames(definition: CollectionDefinition) {
  const keys = fileFieldsOf(definition);
  const renamed = renamedFields(definition).filter(({ path }) => keys.includes(path[0] ?? ''));
  return [keys, renamed.map(({ path, field, strays }) => [path, strays, namesRead('', field)])];
}
