/** Finds the options with which new definitions refuse writes that the deployed ones take. No schema shows them. */
import type { Json, ShownDefinition, ShownField, ShownFields } from '../../definitions/shown-types.ts';
import { compareNumbers } from '../../definitions/value-checks.ts';
import { valueFromJson } from '../../replica/values/json.ts';
import { readKeypath } from '../../replica/values/keypath.ts';
import type { Change } from './definition-changes.ts';

type Tightening = Pick<Change, 'field' | 'what' | 'steps'>;

export function tighteningsOf(plural: string, was: ShownDefinition, is: ShownDefinition): readonly Change[] {
  const found = [
    ...(is.strict && !was.strict ? [{ what: 'becomes strict, and refuses fields that it does not define' }] : []),
    ...ofFields(was.fields, is.fields, ''),
    ...ofUniqueKeys(was, is),
  ];
  return found.map((each) => ({ effect: 'twoSteps', plural, steps: usualSteps, ...each }));
}

const lastStep = '2. Deploy this change when no older client is in use, or has unsent writes.';
const usualSteps = ['1. Let all clients write only what the new definition takes.', lastStep];
export const requiredSteps = [
  'If one value suits the documents of old clients, give the field that default, or let migrate return one. Otherwise:',
  '1. Deploy the field without required, and let all clients send it.',
  lastStep,
];

const fieldAt = (fields: ShownFields | undefined, key: string): ShownField | undefined =>
  fields !== undefined && Object.hasOwn(fields, key) ? fields[key] : undefined;

function ofFields(before: ShownFields, after: ShownFields, above: string, isJson = false): readonly Tightening[] {
  return Object.entries(after).flatMap(([key, is]) => {
    const [was, field] = [fieldAt(before, key), `${above}${key}`];
    const isDemanded = mustBeSent(is) && !(was && mustBeSent(was));
    const what = `${was ? 'is' : 'is new and'} required, and has no default`;
    return [
      ...(isDemanded ? [{ field, what, steps: requiredSteps }] : []),
      ...(was ? ofValues(was, is, field, isJson) : []),
    ];
  });
}

const mustBeSent = (field: ShownField): boolean => field.required === true && !isFilledIn(field);

/** Whether a new document gets a value that its writer does not give. */
function isFilledIn(field: ShownField): boolean {
  if (field.fields === undefined) return field.default !== undefined || field.serverValue !== undefined;
  const members = Object.values(field.fields);
  return members.some(isFilledIn) && !members.some(mustBeSent);
}

/** @param isJson whether the schema shows the value as plain JSON, and so says nothing of its kind */
function ofValues(was: ShownField, is: ShownField, field: string, isJson: boolean): readonly Tightening[] {
  if (was.kind !== is.kind && isJson)
    return is.kind === 'json' ? [] : [{ field, what: `was of the kind ${was.kind}, and is of the kind ${is.kind}` }];
  if (was.of && is.of) return ofValues(was.of, is.of, `${field}.*`, isJson || is.kind === 'mapOf');
  if (was.kind !== is.kind) return [];
  if (was.fields && is.fields) return ofFields(was.fields, is.fields, `${field}.`, isJson);
  const lost = isJson ? (was.values ?? []).filter((value) => !is.values?.includes(value)) : [];
  if (lost.length > 0) return [{ field, what: `loses ${lost.join(', ')}` }];
  const options = [
    ...(['min', 'minLength'] as const).filter((name) => isNarrower({ minLength: 0, ...was }[name], is[name], 1)),
    ...(['max', 'scale', 'maxLength'] as const).filter((name) => isNarrower(was[name], is[name], -1)),
    ...(['pattern', 'format', 'mustExist'] as const).filter((name) => is[name] && is[name] !== was[name]),
  ].map((name) => `${name}: ${textOf(is[name])}`);
  return options.length === 0 ? [] : [{ field, what: `takes fewer values, with ${options.join(', ')}` }];
}

const textOf = (option: Json | undefined): string => String(valueFromJson(option, 'option'));

/** @param inwards 1 for a lower limit, -1 for an upper one */
const isNarrower = (was: Json | undefined, is: Json | undefined, inwards: 1 | -1): boolean =>
  is !== undefined &&
  (was === undefined || inwards * compareNumbers(valueFromJson(is, 'limit'), valueFromJson(was, 'limit')) > 0);

function ofUniqueKeys(was: ShownDefinition, is: ShownDefinition): readonly Tightening[] {
  const at = ({ fields }: ShownDefinition, path: string) =>
    readKeypath(path).reduce<ShownField | undefined>((map, key) => fieldAt(map?.fields, key), { kind: 'map', fields });
  // Old clients leave a new field empty, and a sequence does not repeat itself.
  const mayRepeat = (path: string) => {
    const field = at(is, path);
    return field && field.serverValue?.source !== 'sequence' && (at(was, path) !== undefined || isFilledIn(field));
  };
  const ignoresCase = ({ ignoreCase = [] }: ShownDefinition, key: readonly string[]) =>
    ignoreCase.some((other) => JSON.stringify(other) === JSON.stringify(key));
  const follows = (key: readonly string[], old: readonly string[]) =>
    old.every((path) => key.includes(path)) &&
    (!ignoresCase(is, key) || ignoresCase(was, old) || old.every((path) => at(is, path)?.kind !== 'string'));
  return is.unique
    .filter((key) => key.every(mayRepeat) && !was.unique.some((old) => follows(key, old)))
    .map((key) => {
      const [field = '', ...others] = key;
      const together = others.length === 0 ? '' : ` together with ${others.join(', ')}`;
      return { field, what: `becomes unique${together}${ignoresCase(is, key) ? ', whatever its case' : ''}` };
    });
}
