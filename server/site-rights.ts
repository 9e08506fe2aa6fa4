/** The rights of principals at one server: by its definitions, and by the fields that its site has ever guarded. */
import {
  type GuardedField,
  guardedAtHubCollection,
  guardedFieldIn,
  guardedFieldsCollection,
  guardedFieldsOf,
  namesField,
  recordIdOf,
} from '../access/guarded-fields.ts';
import type { Principal } from '../access/principal.ts';
import type { Rights } from '../access/rights.ts';
import { rightsByRules, rightsOnOpenServer } from '../access/rules.ts';
import { accessLimits } from '../common/limits/access.ts';
import type { Logger } from '../common/logger.ts';
import type { Definitions } from '../definitions/definitions.ts';
import type { Timers } from '../replica/environment/timers.ts';
import type { Replica } from '../replica/replica.ts';
import { compareStrings } from '../replica/values/value.ts';
import { watch, writeEach } from './deciders/records.ts';

export interface SiteRightsOptions {
  readonly definitions: Definitions;
  readonly replica: Replica;
  /** Whether the server has no keys. It records guarded fields all the same, as it may get keys later. */
  readonly isOpen: boolean;
  readonly timers: Timers;
  readonly logger: Logger;
}

const recordCollections = [guardedFieldsCollection, guardedAtHubCollection];

export class SiteRights implements Disposable {
  readonly #options: SiteRightsOptions;
  /** By the ids of their records. The map only grows, so a log that goes back shows no field again. */
  readonly #guarded: Map<string, GuardedField>;
  readonly #listeners: (() => void)[] = [];
  #rightsOf: (principal: Principal) => Rights;
  #watch: Disposable | undefined;
  #nextAttempt: Disposable | undefined;
  #isStarted = false;
  #isClosed = false;

  constructor(options: SiteRightsOptions) {
    const defined = options.definitions.collections.flatMap(guardedFieldsOf);
    this.#options = options;
    this.#guarded = new Map(defined.map((field) => [recordIdOf(field), field]));
    this.#rightsOf = this.#compile();
  }

  /** A41. The replica answers requests before `start` runs, so the first request reads the records itself. */
  readonly of = (principal: Principal): Rights => {
    if (this.#watch === undefined && this.#options.replica.status.ready) this.#follow();
    return this.#rightsOf(principal);
  };

  /** A42. The listener is called when users lose a field, before any live query reports that transaction. */
  onNarrowed(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Call it once the replica is ready. Resolves after the first attempt to store the records. */
  async start(): Promise<void> {
    this.#isStarted = true;
    if (this.#watch === undefined) this.#follow();
    await this.#store();
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#watch?.[Symbol.dispose]();
    this.#nextAttempt?.[Symbol.dispose]();
  }

  #follow(): void {
    this.#watch = watch(this.#options.replica, recordCollections, () => {
      const isNarrowed = this.#learn();
      if (isNarrowed && !this.#options.isOpen) for (const listener of this.#listeners) listener();
      // D52. The records of a server that has not passed its upgrade check would pass for those of 0.3.0.
      if (this.#isStarted && this.#unstored().length > 0) this.#storeAfter(0);
    });
    this.#learn();
  }

  /** @returns whether the records hide another field */
  #learn(): boolean {
    const { reader } = this.#options.replica.watches;
    const records = recordCollections.flatMap((collection) => [...reader.all(collection)]);
    const learned = records.filter(({ id }) => !this.#guarded.has(id)).map(guardedFieldIn);
    for (const field of learned) this.#guarded.set(recordIdOf(field), field);
    const isNarrowed = learned.some((field) => this.#mustHide(field));
    if (isNarrowed) this.#rightsOf = this.#compile();
    return isNarrowed;
  }

  #mustHide({ collection, path }: GuardedField): boolean {
    const { definitions } = this.#options;
    const mayHaveReaders = definitions.get(collection) !== undefined || definitions.otherRules.read.length > 0;
    return mayHaveReaders && !namesField(definitions, collection, path);
  }

  #compile(): (principal: Principal) => Rights {
    const { definitions, isOpen } = this.#options;
    // A7. All replicas must give the same tags, in whichever order they have learned of the fields.
    const sorted = [...this.#guarded].sort(([one], [other]) => compareStrings(one, other));
    const retired = sorted.map(([, field]) => field).filter((field) => this.#mustHide(field));
    return isOpen ? rightsOnOpenServer(definitions, retired) : rightsByRules(definitions, retired);
  }

  #unstored(): readonly (readonly [id: string, field: GuardedField])[] {
    const { reader } = this.#options.replica.watches;
    return [...this.#guarded].filter(([id]) => reader.get(guardedFieldsCollection, id) === undefined);
  }

  async #store(): Promise<void> {
    const { replica, logger } = this.#options;
    try {
      await writeEach(replica, this.#unstored(), (writer, [id, field]) =>
        writer.upsert(guardedFieldsCollection, id, field, 'MERGE', () => false),
      );
    } catch (err) {
      if (this.#isClosed) return;
      logger.warn({ err }, 'the site could not record which fields have a read rule; this replica tries again');
      this.#storeAfter(accessLimits.guardedFieldsRetryMilliseconds);
    }
  }

  #storeAfter(milliseconds: number): void {
    this.#nextAttempt?.[Symbol.dispose]();
    this.#nextAttempt = this.#options.timers.after(milliseconds, () => void this.#store());
  }
}
