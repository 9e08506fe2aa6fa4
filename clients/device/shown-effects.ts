/** V140. Lists the rows that the custom mutations of an operation have changed, created or removed on the device. */
import {
  digestOf,
  type FieldEffects,
  type RowEffect,
  type ShownEffects,
  type ShownValues,
} from '../../access/shown-effects.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { serverFieldsOf } from '../../definitions/server-fields.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import { isWithin, type Path } from '../../replica/values/keypath.ts';
import { equalValues, isValueObject, type Value } from '../../replica/values/value.ts';
import type { ToolObserver } from '../../resolvers/device-operation.ts';
import { keyOf, targetsOf } from './footprint.ts';
import { type ByDocument, entryOf } from './keyed.ts';
import type { Ground } from './reader.ts';
import { isGenerated, isProvisional, type Row, type Slot } from './row.ts';

interface FieldWrites {
  readonly isGuess: boolean;
  /** Only the rows that the app's code names. The server finds the dependents of a removal by itself. */
  readonly rows: Map<string, DocumentKey>;
}

type Effect = Omit<RowEffect, 'ids'>;

export class EffectNotes implements ToolObserver {
  readonly #ground: Ground;
  readonly #now: string;
  readonly #byResponseKey = new Map<string, FieldWrites>();
  #running: FieldWrites | undefined;

  /** @param ground has the rows from before the operation @param writtenAt in milliseconds since 1970 */
  constructor(ground: Ground, writtenAt: number) {
    this.#ground = ground;
    this.#now = new Date(writtenAt).toISOString();
  }

  /** A custom root field begins. */
  enter(responseKey: string, isGuess: boolean): void {
    this.#running = { isGuess, rows: new Map() };
    this.#byResponseKey.set(responseKey, this.#running);
  }

  wrote(row: DocumentKey): void {
    this.#running?.rows.set(keyOf(row), row);
  }

  /**
   * A list that would exceed its limits has only the first rows.
   * @param writes those of the whole operation @param uncertain fields that are listed even without any rows
   */
  list(writes: ByDocument<Slot>, uncertain: readonly (readonly [string, FieldEffects])[]): ShownEffects | undefined {
    const room = new Room();
    const fields = [...uncertain];
    for (const [responseKey, { isGuess, rows }] of this.#byResponseKey) {
      const groups = this.#grouped(rows.values(), writes, isGuess, room);
      if (groups.length > 0) fields.push([responseKey, { isGuess, rows: groups }]);
    }
    return fields.length > 0 ? Object.fromEntries(fields) : undefined;
  }

  /** A loop does the same to many rows, so equal effects share one entry. */
  #grouped(rows: Iterable<DocumentKey>, writes: ByDocument<Slot>, isGuess: boolean, room: Room): FieldEffects['rows'] {
    const groups = new Map<string, Effect & { readonly ids: string[] }>();
    for (const row of rows) {
      const effect = this.#effectOn(row, writes.in(row.collection).get(row.id), isGuess);
      if (effect === undefined) continue;
      const text = JSON.stringify(effect);
      const isNew = !groups.has(text);
      if (!room.take(row.id, isNew ? text : '', isNew ? effect.parents : undefined)) break;
      entryOf(groups, text, () => ({ ...effect, ids: [] })).ids.push(row.id);
    }
    return [...groups.values()];
  }

  /** Undefined if the user has seen no effect, or if the server could not check it. */
  #effectOn(row: DocumentKey, after: Slot, isGuess: boolean): Effect | undefined {
    if (after === undefined) return undefined;
    const before = this.#before(row);
    if (!before) return after ? this.#creationOf(after, isGuess) : undefined;
    const named = { collection: row.collection, isProvisional: isProvisional(before) || undefined };
    if (after === null) return { kind: 'removal', ...named };
    const paths = this.#changedPaths(before, after);
    if (paths.length === 0) return undefined;
    // A colleague's equal increment leaves the same number, but both increments must count.
    const increments = paths.some((path) => this.#ground.api.definitions.isCounter(row.collection, path));
    return { kind: 'change', ...named, values: isGuess || increments ? undefined : this.#valuesOf(after, paths) };
  }

  #creationOf(row: Row, isGuess: boolean): Effect | undefined {
    const creation = { kind: 'creation', collection: row.collection } as const;
    if (isGuess) {
      const parents = targetsOf(this.#ground.api, row).filter((parent) => this.#isCertain(parent));
      return parents.length > 0 ? { ...creation, parents } : undefined;
    }
    // Nobody else creates a document under a generated id.
    if (isGenerated(row)) return creation;
    return { ...creation, values: this.#valuesOf(row, this.#changedPaths(undefined, row)) };
  }

  #before({ collection, id }: DocumentKey): Slot {
    return this.#ground.version.rows(collection).get(id);
  }

  #isCertain(row: DocumentKey): boolean {
    const slot = this.#before(row);
    return Boolean(slot) && !isProvisional(slot);
  }

  /** The fields that the server sets are no part of what the user asked for, except for the author of a new row. */
  #changedPaths(before: Row | undefined, after: Row): readonly Path[] {
    const definition = this.#ground.api.definitions.get(after.collection);
    const serverFields = definition ? serverFieldsOf(definition) : [];
    const ignored = before ? serverFields : serverFields.filter(({ source }) => source.kind !== 'claim');
    const paths = [...differences(before?.fields, after.fields, [])];
    return paths.filter((path) => !ignored.some((field) => isWithin(path, field.path)));
  }

  #valuesOf(row: Row, changed: readonly Path[]): ShownValues | undefined {
    if (changed.length > syncLimits.effectPaths) return undefined;
    const isTime = (path: Path) => valueAt(row.state, path) === this.#now;
    const paths = changed.filter((path) => !isTime(path));
    return { paths, digest: digestOf(row, paths), times: changed.filter(isTime) };
  }
}

/** What is left of the limits of one operation's list. */
class Room {
  #rows: number = syncLimits.effectRows;
  #characters: number = syncLimits.effectCharacters;

  /** @param text and `parents` are those of a new entry @returns whether the row fits */
  take(id: string, text: string, parents: readonly DocumentKey[] = []): boolean {
    this.#rows -= 1 + parents.length;
    this.#characters -= id.length + text.length;
    return this.#rows >= 0 && this.#characters >= 0;
  }
}

/** The keypaths of the leaves that differ. Each member of a set or a map is a leaf of its own. */
function* differences(before: Value | undefined, after: Value | undefined, path: Path): Generator<Path> {
  if (!isValueObject(after)) {
    if (!equalValues(before ?? null, after ?? null)) yield path;
    return;
  }
  const former = isValueObject(before) ? before : {};
  for (const key of new Set([...Object.keys(former), ...Object.keys(after)]))
    yield* differences(Object.hasOwn(former, key) ? former[key] : undefined, after[key], [...path, key]);
}
