/**
 * Warnings for developers about names that do not exist. The generic API treats an unknown collection or keypath as
 * empty, because any write may create it. If warnings are on, `extensions.warnings` of the response lists such names.
 */
import type { GuardedReader } from '../access/guarded-reader.ts';
import { pathsOf } from '../access/rule-filter.ts';
import { telemetryLimits } from '../common/limits/telemetry.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { atOnce } from '../replica/environment/turns.ts';
import { fieldReader, isIdPath, storedPath } from '../replica/query/filters/fields.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { mergeTestAt } from '../replica/query/filters/merge-paths.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import { observed } from '../replica/query/indexes/read-observer.ts';
import type { Path } from '../replica/values/keypath.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import { type DocumentName, describeGlobalId } from './global-ids.ts';

export interface GenericQuery {
  readonly collection: string;
  readonly filter?: Filter | undefined;
  readonly order?: readonly OrderField[] | undefined;
}

/** The warnings of one operation. */
export class Warnings {
  readonly #reader: GuardedReader;
  readonly #definitions: Definitions;
  readonly #considered = new Set<string>();
  readonly #messages: string[] = [];

  constructor(reader: GuardedReader, definitions: Definitions) {
    this.#reader = reader;
    this.#definitions = definitions;
  }

  /** At most telemetryLimits.warnings. */
  get messages(): readonly string[] {
    return this.#messages;
  }

  query({ collection, filter, order = [] }: GenericQuery): void {
    if (!observed(undefined, () => this.#exists(collection))) return;
    if (filter !== undefined) for (const path of pathsOf(filter)) this.keypath(collection, storedPath(path));
    for (const { path } of order) this.keypath(collection, storedPath(path));
  }

  /** Warns about a global id of another collection, unless it is also the `_id` of a document. */
  name({ collection, id, globalId }: DocumentName): void {
    if (globalId === undefined || globalId.collection === collection) return;
    if (this.#reader.get(collection, id) !== undefined || !this.#isNew(`${collection} ${id}`)) return;
    this.#warn(`the id ${id} is ${describeGlobalId(globalId)}: there is no such document in ${collection}`);
  }

  keypath(collection: string, path: Path): void {
    if (isIdPath(path) || mergeTestAt(path) || this.#definitions.isDefined(collection, path)) return;
    const keypath = formatKeypath(path);
    // `explain` leaves out these reads, which production does not make.
    if (this.#isNew(`${collection} ${keypath}`)) observed(undefined, () => this.#lookFor(collection, path, keypath));
  }

  #lookFor(collection: string, path: Path, keypath: string): void {
    const read = fieldReader(path);
    let looked = 0;
    for (const documents of this.#reader.matching(collection, undefined)) {
      const some = documents.slice(0, telemetryLimits.documentsPerWarning - looked);
      if (some.some((document) => read(document) !== undefined)) return;
      looked += some.length;
      if (looked === telemetryLimits.documentsPerWarning) break;
    }
    if (looked === 0) return;
    const defined = this.#definitions.get(collection);
    const known = defined === undefined ? '' : `: ${collection} is defined with ${list(Object.keys(defined.fields))}`;
    this.#warn(`the keypath ${keypath} leads nowhere in ${looked} documents of ${collection}${known}`);
  }

  #exists(collection: string): boolean {
    if (this.#definitions.get(collection) !== undefined || atOnce(this.#reader.hasDocuments(collection))) return true;
    if (this.#isNew(collection)) {
      const stored = atOnce(this.#reader.collections());
      const defined = this.#definitions.collections.map(({ name }) => name);
      const known = [...new Set([...stored, ...defined])]
        .filter((name) => this.#definitions.get(name)?.api !== false)
        .sort();
      this.#warn(`there is no collection ${collection}${known.length === 0 ? '' : `: there are ${list(known)}`}`);
    }
    return false;
  }

  #isNew(name: string): boolean {
    if (this.#considered.has(name) || this.#messages.length >= telemetryLimits.warnings) return false;
    this.#considered.add(name);
    return true;
  }

  #warn(message: string): void {
    this.#messages.push(message);
  }
}

function list(names: readonly string[]): string {
  const shown = names.slice(0, telemetryLimits.namesPerWarning).join(', ');
  const rest = names.length - telemetryLimits.namesPerWarning;
  return rest > 0 ? `${shown} and ${rest} more` : shown;
}
