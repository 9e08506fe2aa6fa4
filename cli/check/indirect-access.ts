/**
 * A read rule that stays the same can still show more: if more users may write what it tests, such as memberships,
 * or if a tested field gets its value in another way.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Exposure } from '../../access/exposure.ts';
import { implies } from '../../access/formulas.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { type Condition, noRules, type RulePath } from '../../definitions/rules.ts';
import { shownDefinition } from '../../definitions/shown.ts';
import type { ShownField, ShownFields } from '../../definitions/shown-types.ts';
import { definedFields } from '../../definitions/values.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import type { Change } from './definition-changes.ts';
import { ExposedRules } from './exposed-rules.ts';
import type { Deployed } from './option-changes.ts';

type Write = 'create' | 'update' | 'remove';

/** A keypath that a rule for reading tests. */
interface Tested {
  /** The plural of the collection that has the rule. */
  readonly by: string;
  readonly collection: string;
  readonly path: RulePath;
  /** The writes to `collection` by which a user could come to pass the rule. */
  readonly writes: readonly Write[];
}

export function indirectChanges(
  before: Exposure,
  after: Exposure,
  deployed: Deployed,
  definitions: Definitions,
): readonly Change[] {
  const allTested = definitions.collections.filter(({ name }) => deployed.has(name)).flatMap(testedBy);
  return definitions.collections.flatMap((definition) => {
    const { name, plural } = definition;
    const former = deployed.get(name);
    if (!former) return [];
    const tested = allTested.filter(({ collection }) => collection === name);
    const was = new ExposedRules(before, name);
    const is = new ExposedRules(after, name);
    const changes: Change[] = [];
    for (const write of ['create', 'update', 'remove'] as const) {
      const concerned = tested.filter(({ writes }) => writes.includes(write));
      if (concerned.length > 0 && !implies(is.whoMay(write), was.whoMay(write)))
        changes.push({ effect: 'wider', plural, what: `${decides(concerned)}, and its ${write} rule may allow more` });
    }
    const { fields } = shownDefinition(definition, definitions);
    for (const { path } of definedFields(definition)) {
      const concerned = tested.filter((test) => path.every((key, depth) => test.path[depth] === key));
      if (concerned.length === 0) continue;
      const hasMoreWriters = !implies(is.guardsOf('write', path), was.guardsOf('write', path));
      const change = hasMoreWriters
        ? 'more users may write it'
        : otherSource(sourceAt(before, former.fields, path), sourceAt(after, fields, path));
      if (change)
        changes.push({
          effect: 'wider',
          plural,
          field: formatKeypath(path),
          what: `${decides(concerned)}, and ${change}`,
        });
    }
    return changes;
  });
}

const decides = (tested: readonly Tested[]): string =>
  `decides who reads ${[...new Set(tested.map(({ by }) => by))].join(', ')}`;

function shownAt(fields: ShownFields | undefined, [key = '', ...below]: Path): ShownField | undefined {
  const field = fields && Object.hasOwn(fields, key) ? fields[key] : undefined;
  return below.length === 0 ? field : shownAt(field?.fields, below);
}

type Source = ShownField & { readonly readsDefault: boolean };

function sourceAt({ readsDefaults }: Exposure, fields: ShownFields, path: Path): Source | undefined {
  const field = shownAt(fields, path);
  return field && { ...field, readsDefault: readsDefaults && field.required === true && field.default !== undefined };
}

function otherSource(was: Source | undefined, is: Source | undefined): string | undefined {
  if (was === undefined || is === undefined) return undefined;
  if (was.serverValue && !isDeepStrictEqual(was.serverValue, is.serverValue))
    return 'the server does not set it as before';
  if (was.to !== is.to) return 'refers to another collection';
  if (JSON.stringify(was.default) !== JSON.stringify(is.default)) return 'its default changes';
  if (was.readsDefault !== is.readsDefault)
    return `documents that lack it ${is.readsDefault ? 'read' : 'lose'} its default`;
  return undefined;
}

function testedBy({ name, plural, access = noRules, fieldRules = [] }: CollectionDefinition): readonly Tested[] {
  const ofParts = [...(access.history ?? []), ...fieldRules.flatMap(({ read = [] }) => read)];
  // Only a reader can update a document, so an update gains its writer at most a field or the history.
  return [
    ...access.read.flatMap(({ where }) => testedIn(where, { by: plural, collection: name, writes: [] })),
    ...ofParts.flatMap(({ where }) => testedIn(where, { by: plural, collection: name, writes: ['update'] })),
  ];
}

function testedIn(condition: Condition | undefined, place: Omit<Tested, 'path'>, isNegated = false): readonly Tested[] {
  if (condition === undefined) return [];
  if ('conditions' in condition) return condition.conditions.flatMap((part) => testedIn(part, place, isNegated));
  if (condition.kind === 'not') return testedIn(condition.condition, place, !isNegated);
  if (condition.kind !== 'is' && condition.kind !== 'some') return [{ ...place, path: condition.path }];
  const writes: Write[] = ['update'];
  if (isNegated) writes.push('remove');
  // Creating a document cannot reveal anything through `is`: no user may take an id that hidden documents refer to
  // (R3).
  else if (condition.kind === 'some') writes.push('create');
  const behind = { by: place.by, collection: condition.collection, writes };
  const reference =
    condition.kind === 'is' ? { ...place, path: condition.path } : { ...behind, path: condition.reference };
  return [reference, ...testedIn(condition.condition, behind, isNegated)];
}
