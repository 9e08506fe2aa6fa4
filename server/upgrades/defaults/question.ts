/** What a start that stops, and `tideline check` before it, tell the developer. */
import type { Definitions } from '../../../definitions/definitions.ts';
import { namedPath } from '../../../definitions/renames.ts';
import { rootOf } from '../../../definitions/values.ts';
import { formatKeypath } from '../../../replica/values/keypath.ts';
import type { TestedField } from './tested-fields.ts';

/** How often the default of a tested field stands in for a missing value. */
export interface Tally extends TestedField {
  documents: number;
  versions: number;
  events: number;
}

export const talliesByCollection = (fields: readonly TestedField[]): ReadonlyMap<string, readonly Tally[]> =>
  Map.groupBy(
    fields.map((field) => ({ ...field, documents: 0, versions: 0, events: 0 })),
    ({ definition }) => definition.name,
  );

const counted = (count: number, noun: string, place = ''): readonly string[] =>
  count === 0 ? [] : [`${count} ${noun}${count === 1 ? '' : 's'}${place}`];

function linesAbout({ definition, path, documents, versions, events }: Tally): readonly string[] {
  const places = [
    ...counted(documents, 'document'),
    ...counted(versions, 'version', ' of the history'),
    ...counted(events, 'stored event'),
  ];
  const name = `${definition.name}.${formatKeypath(namedPath(rootOf(definition), path))}`;
  return places.length === 0 ? [] : [`  ${name} has no value in ${places.join(' and ')}`];
}

function questionAboutRules(tallies: readonly Tally[], { api }: Definitions): readonly string[] {
  const cases = tallies.flatMap(linesAbout);
  if (cases.length === 0) return [];
  const asNullable = '  api: { nonNull: false }       keeps them closed, and makes all fields nullable';
  return [
    "This start could widen access. A rule or a spoke's scope tests these fields, and their defaults would stand in for missing values:",
    ...cases,
    'Decide in the options of defineCollections, and start again:',
    '  api: { readDefaults: false }  keeps these documents closed, and out of typed reads until you give them values',
    ...(api.stated.nonNull ? [] : [asNullable]),
    '  api: { readDefaults: true }   lets the defaults count, also in rules',
  ];
}

function questionAboutOwnCode(changed: ReadonlyMap<string, number>): readonly string[] {
  const cases = [...changed].flatMap(([name, count]) =>
    counted(count, 'such document').map((documents) => `  ${name} has ${documents}`),
  );
  if (cases.length === 0) return [];
  return [
    'This start could widen access. The app\'s own code could miss documents that lack a required value, or read a default there, so that a check such as "is there a ban?" could pass:',
    ...cases,
    'Decide in the options of defineCollections, and start again:',
    '  api: { nonNull: false }  shows these documents as they are stored, and makes all fields nullable',
    '  api: { nonNull: true }   accepts that, once you have completed them or reviewed the code',
  ];
}

/**
 * Undefined if no value is missing.
 * @param changed by collection, how many documents the app's own code would read in another way
 */
export function questionAbout(
  tallies: readonly Tally[],
  changed: ReadonlyMap<string, number>,
  definitions: Definitions,
): readonly string[] | undefined {
  const lines = [...questionAboutRules(tallies, definitions), ...questionAboutOwnCode(changed)];
  return lines.length === 0 ? undefined : lines;
}
