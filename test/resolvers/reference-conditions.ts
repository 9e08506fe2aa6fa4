/**
 * Random filters over two collections that refer to each other, and what they mean, from the words of the API alone.
 */
import * as fc from 'fast-check';
import { checkDefinitions } from '../../definitions/check.ts';
import { boolean, collection, defineCollections, float, int, reference, signedIn } from '../../definitions/language.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import { isRemnant, rivalStates } from '../../replica/crdt/unsettled.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';

const inOpenProject = { project: { is: { isOpen: { eq: true } } } } as const;
const isSmall = { n: { lt: 1 } } as const;

export const definitions = checkDefinitions(
  defineCollections({
    notes: collection(
      'Note',
      { n: int(), cost: float(), project: reference('projects', { reverse: 'notes' }) },
      { access: { read: [signedIn(inOpenProject), signedIn(isSmall)] } },
    ),
    projects: collection(
      'Project',
      { isOpen: boolean(), main: reference('notes', { reverse: 'mainOf' }) },
      { access: { read: signedIn } },
    ),
  }),
);

export type Name = 'notes' | 'projects';

/** A type alias, as these have an implicit index signature. */
export type Where = {
  readonly and?: readonly Where[];
  readonly or?: readonly Where[];
  readonly not?: Where;
  readonly n?: { readonly lt: number };
  readonly isOpen?: { readonly eq: boolean };
  readonly project?: Is;
  readonly main?: Is;
  readonly notes?: Some;
  readonly mainOf?: Some;
};
type Is = { readonly is: Where } | { readonly exists: boolean };
type Some = { readonly some: Where } | { readonly none: Where };

/** @param references how many may be followed in a row */
export function conditions(name: Name, references: number): fc.Arbitrary<Where> {
  const own: fc.Arbitrary<Where> =
    name === 'notes'
      ? fc.record({ n: fc.record({ lt: fc.nat(5) }) })
      : fc.record({ isOpen: fc.record({ eq: fc.boolean() }) });
  if (references === 0) return own;
  const behind = fc.oneof(
    { weight: 1, arbitrary: fc.constant<Where>({}) },
    { weight: 4, arbitrary: conditions(name === 'notes' ? 'projects' : 'notes', references - 1) },
  );
  const is: fc.Arbitrary<Is> = fc.oneof(
    { weight: 4, arbitrary: fc.record({ is: behind }) },
    { weight: 1, arbitrary: fc.record({ exists: fc.boolean() }) },
  );
  const some: fc.Arbitrary<Some> = fc.oneof(fc.record({ some: behind }), fc.record({ none: behind }));
  const one: fc.Arbitrary<Where> = fc.oneof(
    own,
    name === 'notes' ? fc.record({ project: is }) : fc.record({ main: is }),
    name === 'notes' ? fc.record({ mainOf: some }) : fc.record({ notes: some }),
  );
  const several = fc.array(one, { minLength: 1, maxLength: 2 });
  return fc.oneof(
    { weight: 4, arbitrary: one },
    { weight: 1, arbitrary: fc.record({ and: several }) },
    { weight: 1, arbitrary: fc.record({ or: several }) },
    { weight: 1, arbitrary: fc.record({ not: one }) },
  );
}

/** All documents that somebody sees. */
export type Sight = Readonly<Record<Name, readonly StoredDocument[]>>;

/** @param hasRules whether the rules of the definitions apply */
export function sightOf(reader: DocumentReader, hasRules: boolean): Sight {
  const all = { notes: [...reader.all('notes')], projects: [...reader.all('projects')] };
  if (!hasRules) return all;
  // R2. A rule must hold for what each creator of a document wrote.
  const isCertain = (sight: Sight, where: Where) => (document: StoredDocument) =>
    [document.state, ...(isRemnant(document.state) ? [] : rivalStates(document.state))].every((state) =>
      holds(sight, where, { ...document, state }),
    );
  const open = { ...all, projects: all.projects.filter(isCertain(all, inOpenProject.project.is)) };
  return { ...all, notes: all.notes.filter(isCertain(open, { or: [inOpenProject, isSmall] })) };
}

/** The documents for which a condition holds, by a look at each. */
export const matchesOf = (sight: Sight, name: Name, where: Where): readonly StoredDocument[] =>
  sight[name].filter((document) => holds(sight, where, document));

function holds(sight: Sight, where: Where, document: StoredDocument): boolean {
  const read = (key: string) => valueAt(document.state, [key]);
  const is = (key: string, to: Name, condition: Is | undefined): boolean => {
    if (condition === undefined) return true;
    const id = read(key);
    if ('exists' in condition) return condition.exists === (id !== undefined);
    return matchesOf(sight, to, condition.is).some((other) => other.id === id);
  };
  const some = (from: Name, key: string, condition: Some | undefined): boolean => {
    if (condition === undefined) return true;
    const isThere = matchesOf(sight, from, 'some' in condition ? condition.some : condition.none).some(
      ({ state }) => valueAt(state, [key]) === document.id,
    );
    return isThere === 'some' in condition;
  };
  const { n, isOpen } = where;
  const number = read('n');
  return (
    (where.and ?? []).every((member) => holds(sight, member, document)) &&
    (where.or?.some((member) => holds(sight, member, document)) ?? true) &&
    (where.not === undefined || !holds(sight, where.not, document)) &&
    (n === undefined || (typeof number === 'number' && number < n.lt)) &&
    (isOpen === undefined || read('isOpen') === isOpen.eq) &&
    is('project', 'projects', where.project) &&
    is('main', 'notes', where.main) &&
    some('notes', 'project', where.notes) &&
    some('projects', 'main', where.mainOf)
  );
}
