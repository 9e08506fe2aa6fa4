/** Finds the undefined fields that users lose in a deploy, and the collections in which they gain them. */
import type { Exposure } from '../../access/exposure.ts';
import { implies, nobody } from '../../access/formulas.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { storedKey } from '../../definitions/names.ts';
import { isSchemaless, undefinedFields } from '../../definitions/strict.ts';
import { fieldBelow, rootOf } from '../../definitions/values.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { count } from '../client/progress.ts';
import type { Change } from './definition-changes.ts';
import { ExposedRules } from './exposed-rules.ts';

const steps = [
  'If clients use it, define it, or give the collection the option strict: false. Otherwise deploy: its values stay stored.',
];

/** Reads the documents of a collection only in the one deploy that ends its being schemaless. */
export async function undefinedFieldChanges(
  before: Exposure,
  definitions: Definitions,
  documentsIn: (collection: string) => AsyncIterable<ValueObject>,
): Promise<readonly Change[]> {
  const changes: Change[] = [];
  for (const definition of definitions.collections) {
    const { name, plural, strict } = definition;
    const wasSchemaless = !before.hidesUndefinedFields?.includes(name);
    // The change of `api.generic` is told once, for all collections.
    if (!wasSchemaless && strict === false)
      changes.push({ effect: 'wider', plural, what: 'becomes schemaless, and users get its undefined fields' });
    const hadReaders = !implies(new ExposedRules(before, name).whoMay('read'), nobody);
    if (!wasSchemaless || !hadReaders || isSchemaless(definition, definitions.api)) continue;
    const guarded = before.recorded.flatMap(({ collection, field }) => (collection === name ? field : []));
    for (const [field, documents] of await countsByField(definition, documentsIn(name))) {
      const what = `is not defined, so users neither read nor write it any more; documents with it: ${count(documents)}`;
      if (!guarded.includes(field)) changes.push({ effect: 'twoSteps', plural, field, what, steps });
    }
  }
  return changes;
}

async function countsByField(definition: CollectionDefinition, documents: AsyncIterable<ValueObject>) {
  const counts = new Map<string, number>();
  for await (const { _id, ...stored } of documents) {
    const found = [...undefinedFields({ kind: 'map', fields: definition.fields }, stored)];
    // A value under a later name of a renamed field stands in for that field.
    const lost = found.filter(({ name, fields }) => storedKey(fields, name) === name);
    for (const field of new Set(lost.map(({ path }) => nameOf(definition, path))))
      counts.set(field, (counts.get(field) ?? 0) + 1);
  }
  return counts;
}

/** The keypath with `*` for each place in a list, and for each key of a `mapOf`. */
function nameOf(definition: CollectionDefinition, path: Path): string {
  let field = rootOf(definition);
  const keys = path.map((key) => {
    const isNamed = field?.kind === 'map';
    field = fieldBelow(field, [isNamed ? key : 0]);
    return isNamed ? key : '*';
  });
  return formatKeypath(keys);
}
