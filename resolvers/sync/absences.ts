/** What a returning user has missed in a collection is found once, for all scopes of the request. */
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { MissedChanges } from '../../access/returns/missed-changes.ts';
import type { ReadFrom } from '../../access/rule-filter.ts';
import type { Steps } from '../../replica/environment/turns.ts';

export class Absences implements Disposable {
  readonly #replica: GuardedReplica;
  /** By collection and version. The copy keeps the user's grants and the filed writes until a scope has its own. */
  readonly #byName = new Map<string, { readonly copy: Disposable; readonly missed: MissedChanges }>();

  constructor(replica: GuardedReplica) {
    this.#replica = replica;
  }

  /** Indexes the writes since a version, in steps. @throws {BadUserInputError} the filter uses a hidden field */
  *prepare(query: ReadFrom, version: string): Steps<MissedChanges> {
    const name = `${query.collection} ${version}`;
    let absence = this.#byName.get(name);
    if (absence === undefined) {
      const copy = this.#replica.copy(query, { edited() {}, ended() {} });
      absence = { copy, missed: copy.missedSince(version) };
      this.#byName.set(name, absence);
    }
    yield* absence.missed.prepare();
    return absence.missed;
  }

  [Symbol.dispose](): void {
    for (const { copy } of this.#byName.values()) copy[Symbol.dispose]();
  }
}
