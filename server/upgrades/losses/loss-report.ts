/** Counts what new definitions would hide, for the message of a start that stops and of `tideline check` before it. */
import { inspectionLimits } from '../../../common/limits/inspection.ts';
import type { CollectionDefinition, FieldDefinition } from '../../../definitions/definitions.ts';
import { likelyFormerKeys, renameRemedy } from '../../../definitions/likely-renames.ts';
import type { Loss, ShapeChange } from '../../../definitions/losses.ts';
import { migrated } from '../../../definitions/migrate.ts';
import { namedPath } from '../../../definitions/renames.ts';
import { takesDefault } from '../../../definitions/required.ts';
import { kindName, rootOf } from '../../../definitions/values.ts';
import { documentValue } from '../../../replica/crdt/document.ts';
import type { StoredDocument } from '../../../replica/query/stored-document.ts';
import { jsonFromValue } from '../../../replica/values/json.ts';
import { formatKeypath, type Path } from '../../../replica/values/keypath.ts';
import type { Value } from '../../../replica/values/value.ts';

/** The documents with one kind of loss in one field. */
interface Case {
  readonly definition: CollectionDefinition;
  /** That of the first document. */
  readonly loss: Loss;
  /** What the first document suggests as the cause, if anything. */
  readonly hints: readonly string[];
  readonly firstIds: string[];
  documents: number;
}

export class LossReport {
  readonly #cases = new Map<string, Case>();

  /**
   * @param document as it is stored, without implied values
   * @returns whether it has losses that its collection's `migrate` mends. These are not reported
   */
  add(change: ShapeChange, document: StoredDocument): boolean {
    const { definition } = change;
    const losses = change.lossesIn(document);
    if (losses.length === 0) return false;
    const result = definition.migrate && migrated(definition, document);
    const left = result ? change.lossesIn(document, result.fields) : losses;
    for (const loss of left) {
      const key = JSON.stringify([definition.name, loss.field.path, loss.kind]);
      const found = this.#cases.getOrInsertComputed(key, () => {
        const hints = [...renameHints(definition, document, loss), ...migrateHints(document, result?.problem)];
        return { definition, loss, hints, firstIds: [], documents: 0 };
      });
      found.documents += 1;
      if (found.firstIds.length < inspectionLimits.incompleteIds) found.firstIds.push(document.id);
    }
    return left.length === 0;
  }

  /** The message of the refusal, by lines. Undefined if the definitions hide nothing. */
  lines(): readonly string[] | undefined {
    if (this.#cases.size === 0) return undefined;
    return ['These definitions would hide stored documents or values:', ...this.#cases.values().flatMap(linesOf)];
  }
}

function renameHints(definition: CollectionDefinition, { state }: StoredDocument, loss: Loss): readonly string[] {
  const keys = loss.kind === 'missing' ? likelyFormerKeys(definition, documentValue(state), loss.field.path) : [];
  const remedy = renameRemedy(keys);
  return remedy === undefined ? [] : [`${remedy.replace(/^if/, 'If')}.`];
}

const migrateHints = ({ id }: StoredDocument, problem: string | undefined): readonly string[] =>
  problem === undefined ? [] : [`Mend migrate, which fails for ${JSON.stringify(id)}: ${problem}`];

function linesOf({ definition, loss, hints, firstIds, documents }: Case): readonly string[] {
  const path = namedPath(rootOf(definition), loss.field.path);
  const fault =
    loss.kind === 'missing'
      ? 'is required, but has no value'
      : `is ${kindName(loss.field.field)}, but has other values`;
  const ids = firstIds.map((id) => JSON.stringify(id)).join(', ') + (documents > firstIds.length ? ' and others' : '');
  const place = `${documents} document${documents === 1 ? '' : 's'}: ${ids}`;
  const remedies = loss.kind === 'missing' ? remediesOfGap(loss.field.field, path) : remediesOfMisfit(loss, path);
  return [
    `  ${definition.name}.${formatKeypath(path)} ${fault} in ${place}. Do one of these:`,
    ...[...hints, ...remedies].map((remedy) => `    ${remedy}`),
  ];
}

const remediesOfGap = (field: FieldDefinition, path: Path): readonly string[] => [
  'Take away required.',
  ...(takesDefault(field) ? ['Give it a default: { required: true, default: … }'] : []),
  `Fill it, ${migrateText(path, (value) => `${value} === null`)}`,
];

function remediesOfMisfit({ field: { field, former }, value }: Extract<Loss, { kind: 'misfit' }>, path: Path) {
  if (field.kind === 'enumeration' && former?.kind === 'enumeration') {
    const dropped = former.values.filter((one) => !field.values.includes(one)).map((one) => `'${one}'`);
    const isDropped = (shown: string) => dropped.map((one) => `${shown} === ${one}`).join(' || ');
    return [`Keep ${dropped.join(', ')} among its values.`, `Convert it, ${migrateText(path, isDropped)}`];
  }
  const keep = former ? `Keep it as ${kindName(former)}, and add a new field.` : 'Give the field another name.';
  return [keep, `Convert it, ${migrateText(path, (shown) => typeTest(shown, value))}`];
}

/** The log must not show the value itself. */
function typeTest(shown: string, value: Value): string {
  const json = jsonFromValue(value);
  return Array.isArray(json) ? `Array.isArray(${shown})` : `typeof ${shown} === '${typeof json}'`;
}

/** `migrate` returns whole top-level fields, so the text spreads each map on the way to the field. */
function migrateText(path: Path, testOf: (value: string) => string): string {
  const access = (depth: number) => `stored.${path.slice(0, depth).join('?.')}`;
  const fields = path.reduceRight(
    (inner: string, key, depth) => `{ ${depth === 0 ? '' : `...${access(depth)}, `}${key}: ${inner} }`,
    '…',
  );
  const test = testOf(access(path.length));
  return `in the options of the collection: migrate: (stored) => (${test} ? ${fields} : undefined)`;
}
