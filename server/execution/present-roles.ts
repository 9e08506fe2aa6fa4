/**
 * Gives principals the roles that documents grant at this moment.
 *
 * An identified principal has only the roles of its token, so no cache of tokens, cookies or passes holds others. Each
 * operation looks them up after it has waited for its causality tokens. A principal never changes, because users with
 * equal rights share a topic that runs as one of them. So a subscription whose roles are outdated falls silent, and its
 * client connects again, as with a renewed token.
 */
import { filterOfSubject, subjectOf, withGrantedRoles } from '../../access/granted-roles.ts';
import { pendingRemovalsCollection } from '../../access/pending-removals.ts';
import type { Principal } from '../../access/principal.ts';
import { StoreUnavailableError, TransactionConflictError } from '../../common/errors.ts';
import type { Definitions, RolesDefinition } from '../../definitions/definitions.ts';
import { done } from '../../replica/environment/turns.ts';
import type { DocumentChange } from '../../replica/query/live/result-change.ts';
import { awaitIndexes, hasLateIndexes } from '../../replica/query/plans/needed-index.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Transaction } from '../../replica/transaction.ts';
import { watch } from '../deciders/records.ts';

export interface PresentRoles {
  /** The principal with its roles in the version that queries see. The same object if it has them. */
  of(principal: Principal): Principal;
  /**
   * Like `of`, in the version on which a transaction would begin, which has the earlier mutations of a batch.
   * @throws {StoreUnavailableError}
   */
  ofWriter(principal: Principal): Principal;
  /**
   * Undefined if a lookup can run at once. Otherwise resolves once it need not scan for lack of its index.
   * @throws {StoreUnavailableError} this spoke lacks the documents
   */
  ready(principal: Principal): Promise<void> | undefined;
  /**
   * @param principal has its present roles
   * @param changed is called once these differ, before any live query reports that version. It must not throw, or open
   *   or close a live query
   */
  hold(principal: Principal, changed: () => void): Disposable | undefined;
}

const onlyOfTokens: PresentRoles = {
  of: (principal) => principal,
  ofWriter: (principal) => principal,
  ready: () => undefined,
  hold: () => undefined,
};

export const presentRoles = (definitions: Definitions, replica: Replica): PresentRoles =>
  definitions.roles === undefined ? onlyOfTokens : new RolesOfDocuments(definitions, definitions.roles, replica);

/** A11. Refuses a transaction whose sender's roles change before its commit. A device then sends it again. */
export function requireRoles(definitions: Definitions, transaction: Transaction, principal: Principal): void {
  if (definitions.roles === undefined || principal.subject === undefined) return;
  transaction.verify((reader) => {
    if (withGrantedRoles(definitions, reader, principal) === principal) return done(undefined);
    throw new TransactionConflictError('your roles have changed meanwhile: send the operation again');
  });
}

interface Holder {
  readonly principal: Principal;
  readonly changed: () => void;
}

class RolesOfDocuments implements PresentRoles {
  readonly #definitions: Definitions;
  readonly #definition: RolesDefinition;
  readonly #replica: Replica;
  readonly #holdersBySubject = new Map<string, Set<Holder>>();
  /** Open while there are holders. */
  #watch: Disposable | undefined;
  #wasReady = false;

  constructor(definitions: Definitions, definition: RolesDefinition, replica: Replica) {
    this.#definitions = definitions;
    this.#definition = definition;
    this.#replica = replica;
  }

  of(principal: Principal): Principal {
    return this.#canLookUp(principal)
      ? withGrantedRoles(this.#definitions, this.#replica.watches.reader, principal)
      : principal;
  }

  ofWriter(principal: Principal): Principal {
    if (!this.#canLookUp(principal)) return principal;
    const transaction = this.#replica.begin();
    try {
      return withGrantedRoles(this.#definitions, transaction.reader, principal);
    } finally {
      transaction.close();
    }
  }

  ready({ subject }: Principal): Promise<void> | undefined {
    const { collection } = this.#definition;
    if (subject === undefined || !this.#isReady()) return undefined;
    if (this.#isUnshared) {
      const remedy = `add ${collection}: { read: true } to this spoke's scope in the hub's definitions`;
      throw new StoreUnavailableError(`roles come from ${collection}, which the hub does not share: ${remedy}`);
    }
    const { watches, turns } = this.#replica;
    if (!hasLateIndexes(watches.reader, collection)) return undefined;
    const indexed = turns.run(awaitIndexes(watches.reader, collection, filterOfSubject(this.#definition, subject)));
    return indexed instanceof Promise ? indexed : undefined;
  }

  hold(principal: Principal, changed: () => void): Disposable | undefined {
    const { subject } = principal;
    if (subject === undefined) return undefined;
    const holder = { principal, changed };
    this.#holdersBySubject.getOrInsertComputed(subject, () => new Set()).add(holder);
    const collections = [this.#definition.collection, pendingRemovalsCollection];
    this.#watch ??= watch(this.#replica, collections, (changes) => this.#judge(changes));
    return { [Symbol.dispose]: () => this.#release(subject, holder) };
  }

  /** A replica that is not ready refuses the operation anyway. */
  #canLookUp({ subject }: Principal): boolean {
    return subject !== undefined && this.#isReady() && !this.#isUnshared;
  }

  /** A replica stays ready, and its status costs more than a lookup. */
  #isReady(): boolean {
    this.#wasReady ||= this.#replica.status.ready;
    return this.#wasReady;
  }

  /** The start checks the scopes, but the hub may still run with other definitions than this spoke. */
  get #isUnshared(): boolean {
    const { hub } = this.#replica;
    return hub.status !== undefined && !hub.shares(this.#definition.collection);
  }

  /** @param changes undefined if anything may have changed */
  #judge(changes: readonly DocumentChange[] | undefined): void {
    const { reader } = this.#replica.watches;
    for (const subject of new Set(this.#subjectsOf(changes) ?? this.#holdersBySubject.keys())) {
      const holders = this.#holdersBySubject.get(subject) ?? new Set<Holder>();
      for (const holder of holders) {
        if (withGrantedRoles(this.#definitions, reader, holder.principal) === holder.principal) continue;
        holders.delete(holder);
        holder.changed();
      }
    }
  }

  /** Undefined if anybody may be concerned, as by a pending removal. */
  #subjectsOf(changes: readonly DocumentChange[] | undefined): readonly string[] | undefined {
    const documents = changes?.flatMap(({ before, after }) => [before ?? [], after ?? []].flat());
    if (documents?.some(({ collection }) => collection === pendingRemovalsCollection)) return undefined;
    return documents?.flatMap((document) => subjectOf(this.#definition, document) ?? []);
  }

  #release(subject: string, holder: Holder): void {
    const holders = this.#holdersBySubject.get(subject);
    holders?.delete(holder);
    if (holders?.size === 0) this.#holdersBySubject.delete(subject);
    if (this.#holdersBySubject.size > 0) return;
    this.#watch?.[Symbol.dispose]();
    this.#watch = undefined;
  }
}
