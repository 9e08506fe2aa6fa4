/** Says in a few lines what a save has changed. One new collection adds hundreds of members to the schema. */
import { devLimits } from '../../common/limits/commands.ts';
import { schemaChanges } from '../check/schema-changes.ts';
import type { Loaded, OutlinedCollection } from './messages.ts';

type Version = Pick<Loaded, 'sdl' | 'collections'>;

const roots = ['Query', 'Mutation', 'Subscription'];

export function changeReport(before: Version, after: Version): string {
  const lines = before.sdl === after.sdl ? [] : schemaChanges(before.sdl, after.sdl);
  if (lines.length === 0) return 'the schema has not changed';
  const changes = lines.filter((line) => /^[-+~] /.test(line));
  const breaking = lines.filter((line) => !/^[-+~] /.test(line));
  const types = [...before.collections, ...after.collections].map(({ type }) => type);
  return [
    'the schema changed',
    ...shortened(mainChanges(changes, types), changes.length, devLimits.changeLines),
    ...shortened(mainBreaks(breaking, types), breaking.length, devLimits.breakingLines),
    ...likelyRenames(before.collections, after.collections),
  ].join('\n');
}

/** The changes of the collections' own types and of the operations, from which those of filters and inputs follow. */
function mainChanges(changes: readonly string[], types: readonly string[]): readonly string[] {
  const main = new Set([...types, ...roots]);
  const whole = new Set(changes.flatMap((line) => /^. type (\w+)$/.exec(line)?.[1] ?? []));
  const found = changes.filter((line) => {
    const [, isType, name = ''] = /^. (type )?(\w+)(?:$|\.\w+:)/.exec(line) ?? [];
    return main.has(name) && (isType !== undefined || !whole.has(name));
  });
  if (found.length === 0) return changes;
  const isOfCollection = (line: string) => !roots.some((root) => line.startsWith(`${root}.`, 2));
  return [...found.filter(isOfCollection), ...found.filter((line) => !isOfCollection(line))];
}

function mainBreaks(breaking: readonly string[], types: readonly string[]): readonly string[] {
  const main = new Set([...types, ...roots]);
  const found = breaking.filter((line) => main.has(/: (\w+)/.exec(line)?.[1] ?? ''));
  return found.length === 0 ? breaking : found;
}

function shortened(lines: readonly string[], total: number, most: number): readonly string[] {
  const shown = lines.slice(0, most);
  return total > shown.length ? [...shown, `  and ${total - shown.length} more`] : shown;
}

function likelyRenames(before: readonly OutlinedCollection[], after: readonly OutlinedCollection[]): readonly string[] {
  const formerByName = new Map(before.map((collection) => [collection.name, collection]));
  return after.flatMap((collection) => {
    const former = formerByName.get(collection.name);
    return former === undefined ? [] : renamesIn(former, collection);
  });
}

/** Pairs each field that has gone with a new one of the same kind in the same map, in the order of the definition. */
function renamesIn(before: OutlinedCollection, after: OutlinedCollection): readonly string[] {
  const gone = Map.groupBy(missingIn(after, before), placeAndKind);
  const come = missingIn(before, after).filter(({ hasWas }) => !hasWas);
  return come.flatMap((field) => {
    const former = gone.get(placeAndKind(field))?.shift()?.path.at(-1);
    if (former === undefined) return [];
    const name = [after.name, ...field.path].join('.');
    return `If ${name} is the new name of ${former}, give it the option was: '${former}'. Until then, it does not show the stored values.`;
  });
}

type Field = OutlinedCollection['fields'][number];

const placeAndKind = ({ path, kind }: Field): string => JSON.stringify([path.slice(0, -1), kind]);

function missingIn(other: OutlinedCollection, { fields }: OutlinedCollection): readonly Field[] {
  const known = new Set(other.fields.map(({ path }) => JSON.stringify(path)));
  return fields.filter(({ path }) => !known.has(JSON.stringify(path)));
}
