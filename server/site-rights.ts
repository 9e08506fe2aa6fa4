/**
 * The rights of principals at one server: by its definitions, by the fields that its site has ever guarded, and by the
 * removals whose dependents a job has yet to take.
 */
import {
  type GuardedField,
  guardedAtHubCollection,
  guardedFieldIn,
  guardedFieldsCollection,
  guardedFieldsOf,
  namesField,
  recordIdOf,
} from '../access/guarded-fields.ts';
import { type Hiding, hidingOf } from '../access/hidden-dependents.ts';
import { pendingRemovalsCollection, pendingRemovalsIn } from '../access/pending-removals.ts';
import type { Principal } from '../access/principal.ts';
import type { Rights } from '../access/rights.ts';
import { rightsByRules, rightsOnOpenServer } from '../access/rules.ts';
import { textOf } from '../access/text.ts';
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

type RightsOf = (principal: Principal) => Rights;

interface Compiled {
  readonly ofReaders: RightsOf;
  readonly ofEvents: RightsOf;
}

const recordCollections = [guardedFieldsCollection, guardedAtHubCollection];

export class SiteRights implements Disposable {
  readonly #options: SiteRightsOptions;
  /** By the ids of their records. The map only grows, so a log that goes back shows no field again. */
  readonly #guarded: Map<string, GuardedField>;
  readonly #listeners: (() => void)[] = [];
  #hiding: Hiding = new Map();
  #compiled: Compiled;
  #watch: Disposable | undefined;
  #nextAttempt: Disposable | undefined;
  #isStarted = false;
  #isClosed = false;

  constructor(options: SiteRightsOptions) {
    const defined = options.definitions.collections.flatMap(guardedFieldsOf);
    this.#options = options;
    this.#guarded = new Map(defined.map((field) => [recordIdOf(field), field]));
    this.#compiled = this.#compile();
  }

  readonly of: RightsOf = (principal) => this.#current().ofReaders(principal);

  /** For sinks and feeds. These rights hide no dependents of a removed document, whose removals must be reported. */
  readonly ofEvents: RightsOf = (principal) => this.#current().ofEvents(principal);

  /**
   * The listener is called when users lose a field, and when the hiding of dependents begins or ends. It is called
   * before any live query reports that transaction.
   */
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

  /** The replica answers requests before `start` runs, so the first request reads the records itself. */
  #current(): Compiled {
    if (this.#watch === undefined && this.#options.replica.status.ready) this.#follow();
    return this.#compiled;
  }

  #follow(): void {
    this.#watch = watch(this.#options.replica, [...recordCollections, pendingRemovalsCollection], () => {
      const hasChanged = this.#learn();
      if (hasChanged && !this.#options.isOpen) for (const listener of this.#listeners) listener();
      // A record stays for good, so a server whose upgrade check may yet refuse the start must not write one.
      if (this.#isStarted && this.#unstored().length > 0) this.#storeAfter(0);
    });
    this.#learn();
  }

  /** @returns whether the rights have changed */
  #learn(): boolean {
    const hidesAnotherField = this.#learnFields();
    const hidesOtherDependents = this.#learnRemovals();
    const hasChanged = hidesAnotherField || hidesOtherDependents;
    if (hasChanged) this.#compiled = this.#compile();
    return hasChanged;
  }

  #learnRemovals(): boolean {
    const { definitions, replica } = this.#options;
    const former = this.#hiding;
    this.#hiding = hidingOf(definitions, pendingRemovalsIn(replica.watches.reader));
    return textOf([...this.#hiding]) !== textOf([...former]);
  }

  #learnFields(): boolean {
    const { reader } = this.#options.replica.watches;
    const records = recordCollections.flatMap((collection) => [...reader.all(collection)]);
    const learned = records.filter(({ id }) => !this.#guarded.has(id)).map(guardedFieldIn);
    for (const field of learned) this.#guarded.set(recordIdOf(field), field);
    return learned.some((field) => this.#mustHide(field));
  }

  #mustHide({ collection, path }: GuardedField): boolean {
    const { definitions } = this.#options;
    const mayHaveReaders = definitions.get(collection) !== undefined || definitions.otherRules.read.length > 0;
    return mayHaveReaders && !namesField(definitions, collection, path);
  }

  #compile(): Compiled {
    const { definitions, isOpen } = this.#options;
    // A7. All replicas must give the same tags, in whichever order they have learned of the fields.
    const sorted = [...this.#guarded].sort(([one], [other]) => compareStrings(one, other));
    const retired = sorted.map(([, field]) => field).filter((field) => this.#mustHide(field));
    const ofEvents = isOpen ? rightsOnOpenServer(definitions, retired) : rightsByRules(definitions, retired);
    const hides = !isOpen && this.#hiding.size > 0;
    return { ofEvents, ofReaders: hides ? rightsByRules(definitions, retired, this.#hiding) : ofEvents };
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
