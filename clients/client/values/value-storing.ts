/** V89, V90. Decides which values of the server to store. That needs the derived scopes, which come later (V98). */
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import type { IdRead } from '../../device/reads.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import type { KeptValue } from '../../device/values/server-values.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import type { Session } from '../session/session.ts';
import type { KeptValues } from './kept-values.ts';

export class ValueStoring {
  readonly #session: Session;
  readonly #autoSync: AutoSync;
  readonly #kept: KeptValues;

  constructor(session: Session, autoSync: AutoSync, kept: KeptValues) {
    this.#session = session;
    this.#autoSync = autoSync;
    this.#kept = kept;
  }

  /** Stores the values of an answer, unless the scopes of its query are still loading. */
  async store(key: string, request: ClientRequest, answer: ServerAnswer): Promise<void> {
    const autoSync = this.#autoSync;
    const kept = this.#kept;
    const verdict = autoSync.verdictOn(request);
    if (verdict === 'loading') return;
    const local = await this.#session.shown.query({ ...request, values: answer, keepsValues: true });
    if (kept.answers.get(key) !== answer) return;
    const mayStore = verdict === 'synced' && answer.isIdentified;
    const values = local.kind === 'answered' ? [] : mayStore ? local.merged?.kept : undefined;
    if (values) autoSync.follow(key, this.#documentsIn(values));
    if (autoSync.verdictOn(request) === 'loading') return;

    const storable = values?.filter((value) => this.#hasRowsOf(value)) ?? [];
    const fits = JSON.stringify(storable).length <= serverValueLimits.characters;
    const formerBytes = autoSync.bytesOf(key);
    kept.stored.set(key, fits ? storable : []);
    // V68. The budget counts the values.
    if (autoSync.bytesOf(key) > formerBytes) autoSync.derived?.changed();
    kept.due.delete(key);
    if (fits && storable.length === values?.length) kept.answers.delete(key);
    else if (verdict === 'synced' && this.#session.shown.operationCount === 0) kept.reads.unstorable(request);
    kept.wake();
  }

  /** Only the tab that syncs knows that a row has left, and is not still to come. */
  prune(): void {
    const kept = this.#kept;
    for (const [key, { byKey }] of kept.stored.all) {
      const owned = [...byKey.values()].filter(({ owner }) => this.#has(owner));
      const whole = owned.filter((value) => this.#hasRowsOf(value));
      if (whole.length < byKey.size) kept.stored.set(key, whole);
      if (whole.length < owned.length) kept.queue.outdated.add(key);
    }
  }

  /** Those that a scope can follow. */
  #documentsIn(values: readonly KeptValue[]): readonly IdRead[] {
    const known = new Set(this.#session.store.copy.manifest?.manifest.collections.map(({ name }) => name));
    return values.flatMap(({ documents }) => documents).filter(({ collection }) => known.has(collection));
  }

  #hasRowsOf({ owner, documents }: KeptValue): boolean {
    return this.#has(owner) && documents.every((document) => this.#has(document));
  }

  #has(row: IdRead | undefined): boolean {
    return row === undefined || this.#session.shown.engine?.hasConfirmed(row) === true;
  }
}
