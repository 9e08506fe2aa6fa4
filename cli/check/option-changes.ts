/** Adds what the options of definitions change to what their schemas show. */
import * as z from 'zod';
import { isRecord } from '../../common/is-record.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { shownDefinition } from '../../definitions/shown.ts';
import type { ShownDefinition, ShownFields } from '../../definitions/shown-types.ts';
import { RefusedError, type Server } from '../client/server.ts';
import { defaultChanges } from './default-changes.ts';
import { becomesDemanded, type Change } from './definition-changes.ts';
import { isMigrated } from './migrated-changes.ts';
import { movedKeys } from './stored-keys.ts';
import { tighteningsOf } from './tightenings.ts';

/** By the names of the collections. */
export type Deployed = ReadonlyMap<string, ShownDefinition | null>;

const answerType = z.object({
  collections: z.array(z.object({ name: z.string(), definition: z.custom<ShownDefinition>(isRecord).nullable() })),
});

/** Undefined if the server does not tell them: it is of an early release, or the secret is missing. */
export async function deployedDefinitions(
  server: Server,
  warn: (message: string) => void,
): Promise<Deployed | undefined> {
  try {
    const data = await server.ask('{ collections(includeEmpty: true) { name definition } }', {});
    return new Map(answerType.parse(data).collections.map(({ name, definition }) => [name, definition]));
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error;
    warn(`the server does not tell its definitions, so only the options of new fields are checked (${error.message})`);
    return undefined;
  }
}

/** @param changes those that the schemas show */
export function withOptionChanges(
  changes: readonly Change[],
  deployed: Deployed | undefined,
  definitions: Definitions,
): readonly Change[] {
  const tightenings = definitions.collections.flatMap((definition) => {
    const { name, plural, api } = definition;
    const is = shownDefinition(definition, definitions);
    const added = changes.filter((change) => change.plural === plural && isAddition(change)).map(({ field }) => field);
    const was = deployed ? deployed.get(name) : { ...is, fields: without(is.fields, new Set(added), '') };
    // Own code, which alone writes a collection without an API, is deployed with the definitions.
    return was?.api && api !== false
      ? tighteningsOf(plural, was, is).filter((one) => !isMigrated(definition, was, one))
      : [];
  });
  const moved = definitions.collections.flatMap(({ name, plural, fields }) =>
    movedKeys(plural, deployed?.get(name)?.fields ?? {}, fields),
  );
  const defaults = definitions.collections.flatMap((definition) => {
    const was = definition.impliesDefaults && deployed?.get(definition.name);
    return was ? defaultChanges(definition, was.fields, shownDefinition(definition, definitions).fields) : [];
  });
  const told = new Set(tightenings.map(placeOf));
  const kept = changes.filter(
    (change) => !((isAddition(change) || change.what === becomesDemanded.what) && told.has(placeOf(change))),
  );
  return [...kept, ...moved, ...defaults, ...tightenings];
}

const isAddition = ({ effect, isRemoved }: Change): boolean => effect === 'additive' && !isRemoved;

const placeOf = ({ plural, field = '' }: Change): string => `${plural}.${field}`;

const without = (fields: ShownFields, paths: ReadonlySet<string | undefined>, above: string): ShownFields =>
  Object.fromEntries(
    Object.entries(fields)
      .filter(([key]) => !paths.has(`${above}${key}`))
      .map(([key, field]) => [
        key,
        field.fields ? { ...field, fields: without(field.fields, paths, `${above}${key}.`) } : field,
      ]),
  );
