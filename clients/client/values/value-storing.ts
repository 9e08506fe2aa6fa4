/** Decides which of the server's values to store. It needs the derived scopes of the second chunk. */
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import type { IdRead } from '../../device/reads.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import type { KeptValue } from '../../device/values/server-values.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import type { ValuesHost } from './host.ts';
import type { KeptValues } from './kept-values.ts';

export class ValueStoring {
  readonly #host: ValuesHost;
  readonly #autoSync: AutoSync;
  readonly #kept: KeptValues;

  constructor(host: ValuesHost, autoSync: AutoSync, kept: KeptValues) {
    this.#host = host;
    this.#autoSync = autoSync;
    this.#kept = kept;
  }

  /** Stores the values of an answer, unless the scopes of its query are still loading. */
  async store(key: string, request: ClientRequest, answer: ServerAnswer): Promise<void> {
    const autoSync = this.#autoSync;
    const kept = this.#kept;
    const verdict = autoSync.verdictOn(request);
    if (verdict === 'loading') return;
    const local = await this.#host.shown.query({ ...request, values: answer, keepsValues: true });
    if (kept.answers.get(key) !== answer) return;
    const mayStore = verdict === 'synced' && answer.isIdentified;
    const used = local.kind === 'answered' ? [] : local.merged?.kept;
    const values = mayStore || local.kind === 'answered' ? used : undefined;
    if (values) autoSync.follow(key, this.#documentsIn(values));
    // The documents within the values may have to load first.
    if (autoSync.verdictOn(request) === 'loading') return;

    const isComplete = this.#replace(key, values ?? []) && values !== undefined;
    kept.due.delete(key);
    if (isComplete) kept.answers.delete(key);
    else if (verdict === 'synced' && this.#host.shown.operationCount === 0 && answer.result.data)
      kept.reads.unstorable(request);
    kept.wake();
  }

  /** @returns whether all the values are storable */
  #replace(key: string, values: readonly KeptValue[]): boolean {
    const autoSync = this.#autoSync;
    const storable = values.filter((value) => this.#hasRowsOf(value));
    const fits = JSON.stringify(storable).length <= serverValueLimits.characters;
    const formerBytes = autoSync.bytesOf(key);
    this.#kept.stored.set(key, fits ? storable : []);
    // The budget counts the values, so larger ones need a new plan.
    if (autoSync.bytesOf(key) > formerBytes) autoSync.derived?.changed();
    // With other counts, a resolver may read other rows.
    else autoSync.derived?.wake();
    return fits && storable.length === values.length;
  }

  /** Deletes the values whose rows have left. Only the leader can tell these from rows that are still to come. */
  prune(): void {
    const kept = this.#kept;
    for (const [key, { byKey }] of kept.stored.all) {
      const owned = [...byKey.values()].filter(({ owner }) => this.#has(owner));
      const whole = owned.filter((value) => this.#hasRowsOf(value));
      if (whole.length < byKey.size) kept.stored.set(key, whole);
      if (whole.length < owned.length) kept.queue.outdated.add(key);
    }
  }

  /** The documents within the values that a scope can follow. */
  #documentsIn(values: readonly KeptValue[]): readonly IdRead[] {
    const known = new Set(this.#host.store.copy.manifest?.manifest.collections.map(({ name }) => name));
    return values.flatMap(({ documents }) => documents).filter(({ collection }) => known.has(collection));
  }

  #hasRowsOf({ owner, documents }: KeptValue): boolean {
    return this.#has(owner) && documents.every((document) => this.#has(document));
  }

  #has(row: IdRead | undefined): boolean {
    return row === undefined || this.#host.shown.engine?.hasConfirmed(row) === true;
  }
}
