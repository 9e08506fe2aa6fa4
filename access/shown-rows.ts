/**
 * Checks a queued operation against the rows that its device showed (V27, V30). A client can claim any row, so a hidden
 * document gets the same refusal as one that never existed.
 */
import { DocumentNotFoundError, ForbiddenError } from '../common/errors.ts';
import type { IfRemoved } from '../definitions/definitions.ts';
import { anyTombstoneOf, statesOf } from '../replica/erasure/tombstones.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { FieldsRead } from '../replica/query/past/timeline.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import type { Rights } from './rights.ts';
import { fieldsReadBy } from './rule-timeline.ts';
import { isVisible } from './sight.ts';
import { Verdicts } from './verdicts.ts';

/** A creation that may bring back a removed membership or other document, or a removal without effect (V30). */
export type Doubt = 'membership' | 'creation' | 'removal';

/** Serves a write whose operation does not say whether the device showed its row. */
export interface Doubts {
  /** Whether rules look for the collection's documents with `some` or `none`. */
  hasMemberships(collection: string): boolean;
  /** Tells the operator. */
  warnOf(doubt: Doubt, row: DocumentKey): void;
}

export interface ShowingDevice {
  readonly subject: string | undefined;
  /** The user's rights, also where own code writes as the admin. Only the server knows them. */
  readonly rights: Rights | undefined;
  /** Undefined on the device. */
  readonly doubts: Doubts | undefined;
  /** Whether the device showed a row. Undefined if the operation does not say. */
  showed(row: DocumentKey): boolean | undefined;
}

/** Each check comes before its write. */
export interface ShownRows {
  /** @throws {DocumentNotFoundError} */
  checkUpsert(row: DocumentKey, device: ShowingDevice, ifRemoved: IfRemoved | undefined): void;
  /** For a removal by id. @throws {DocumentNotFoundError} */
  checkRemoval(row: DocumentKey, wasShown: boolean | undefined, doubts: Doubts | undefined): void;
  /**
   * For a row that a filter matched on the device, and does not match now.
   * @throws {DocumentNotFoundError}
   */
  checkUnmatched(row: DocumentKey, write: 'update' | 'remove'): void;
}

export const goneMeanwhile =
  'it was removed, its creation was refused, or you may not see it, so this mutation was not saved';

function refuse({ collection, id }: DocumentKey): never {
  throw new DocumentNotFoundError(collection, id, goneMeanwhile);
}

export class ShownRowChecks implements ShownRows {
  readonly #writer: DocumentWriter;
  readonly #rights: Rights;
  readonly #isVisible: (document: StoredDocument) => boolean;
  readonly #mutation: string | undefined;

  /** @param mutation the custom mutation that makes the writes, for `through` */
  constructor(
    writer: DocumentWriter,
    rights: Rights,
    isVisible: (document: StoredDocument) => boolean,
    mutation: string | undefined,
  ) {
    this.#writer = writer;
    this.#rights = rights;
    this.#isVisible = isVisible;
    this.#mutation = mutation;
  }

  /** V27. An upsert of a row that the device showed is an edit, unless its collection says otherwise. */
  checkUpsert(row: DocumentKey, device: ShowingDevice, ifRemoved: IfRemoved | undefined): void {
    if (ifRemoved?.upsert === 'create') return;
    const showed = device.showed(row);
    if (showed === false || !this.#isMissing(row)) return;
    const { sight } = this.#writer;
    sight?.noteWrite(row, 'upsert');
    if (showed) refuse(row);
    // The operation does not say whether the device showed the row, so its token decides whether the upsert is an edit.
    const removal = sight?.missedRemovalOf(row, device.subject);
    if (sight === undefined || removal === 'none') return;
    const isMembership = device.doubts?.hasMemberships(row.collection);
    if (removal === 'unknown' || (removal === 'possible' && !isMembership)) {
      this.#writer.atCommit(() => device.doubts?.warnOf(isMembership ? 'membership' : 'creation', row));
      return;
    }
    const rights = device.rights ?? this.#rights;
    const removed = sight.removedDocument(row);
    if (removed && this.#wouldSee(rights, removed)) refuse(row);
    if (removed) return;
    // The document may have been hidden, so only a user who may create it, or would see it, learns of its removal.
    this.#writer.atCommit(() => {
      if (rights.isUnlimited === this.#rights.isUnlimited) refuse(row);
      const membership = isMembership && this.#writer.get(row.collection, row.id);
      if (membership && this.#wouldSee(rights, membership)) refuse(row);
    });
  }

  /** Refuses the removal of a row that the device showed, if the row has become hidden since (V30). */
  checkRemoval(row: DocumentKey, wasShown: boolean | undefined, doubts: Doubts | undefined): void {
    // The row may have left the device because the device has moved to a site that lacks it.
    if (wasShown || this.#writer.sight?.wasShownElsewhere(row)) this.checkUnmatched(row, 'remove');
    if (wasShown !== undefined || doubts === undefined) return;
    const isHidden = this.#isMissing(row) && this.#writer.stored(row.collection, row.id) !== undefined;
    if (isHidden) this.#writer.atCommit(() => doubts.warnOf('removal', row));
  }

  /**
   * V30. A write by filter does not pass over a hidden row in silence. It skips a removed row, which needs no write,
   * and a visible row that has stopped matching, because the filter is the user's own condition.
   */
  checkUnmatched(row: DocumentKey, write: 'update' | 'remove'): void {
    if (!this.#isMissing(row) || this.#isAboutToBeErased(row)) return;
    if (!this.isKnownAsRemoved(row)) refuse(row);
    // The row may not have arrived yet. If the site is behind the device, the refusal is not final.
    if (this.#writer.sight?.mayBeElsewhere(row)) refuse(row);
    if (write === 'remove') this.#removeAgain(row);
  }

  /**
   * Records a second removal of a removed row. The first removal may be a mistake, whose undo must not cancel this one.
   */
  #removeAgain(row: DocumentKey): void {
    const { sight } = this.#writer;
    if (sight?.missedRemovalOf(row, undefined) !== 'missed' || sight.isErased(row)) return;
    const removed = sight.removedDocument(row);
    if (removed && this.#mayRemove(removed)) this.#writer.remove(row.collection, row.id, { evenIfMissing: true });
  }

  #mayRemove(removed: StoredDocument): boolean {
    try {
      this.#rights.checkRemove(removed, new VerdictsWithRemoved(this.#writer), this.#mutation);
      return true;
    } catch (error) {
      if (error instanceof ForbiddenError) return false;
      throw error;
    }
  }

  /** Whether the erasure of a row is requested, and the job has yet to write its tombstone. */
  #isAboutToBeErased(row: DocumentKey): boolean {
    const { sight } = this.#writer;
    return sight?.isErased(row) === true && anyTombstoneOf(statesOf(this.#writer), row) === undefined;
  }

  /** Whether the principal may know that a missing document is removed, and not just hidden. */
  isKnownAsRemoved(row: DocumentKey): boolean {
    if (this.#writer.stored(row.collection, row.id)) return false;
    const rule = this.#rights.visible(row.collection);
    if (rule === undefined) return true;
    const verdicts = new VerdictsWithRemoved(this.#writer, fieldsReadBy(row.collection, rule));
    const removed = verdicts.target(row.collection, row.id);
    return removed !== undefined && isVisible(this.#rights, removed, verdicts);
  }

  /** Whether others have removed or hidden a document. X5 decides about a write to an erased document. */
  #isMissing(row: DocumentKey): boolean {
    const { sight } = this.#writer;
    if (sight === undefined || this.#writer.isRemoved(row.collection, row.id)) return false;
    const stored = this.#writer.stored(row.collection, row.id);
    return stored ? !this.#isVisible(stored) : !sight.hasMissedErasure(row);
  }

  #wouldSee(rights: Rights, removed: StoredDocument): boolean {
    return isVisible(rights, removed, new VerdictsWithRemoved(this.#writer));
  }
}

/** A note that went with its chart is judged by that chart. */
class VerdictsWithRemoved extends Verdicts {
  readonly #sight: DocumentWriter['sight'];
  readonly #fields: FieldsRead | undefined;

  /** @param fields all that the rule reads. With them, a removed document need not be known whole. */
  constructor(writer: DocumentWriter, fields?: FieldsRead) {
    super(writer);
    this.#sight = writer.sight;
    this.#fields = fields;
  }

  override target(collection: string, id: string): StoredDocument | undefined {
    return super.target(collection, id) ?? this.#removed({ collection, id });
  }

  #removed(row: DocumentKey): StoredDocument | undefined {
    const fields = this.#fields?.get(row.collection);
    return fields ? this.#sight?.removedFields(row, fields) : this.#sight?.removedDocument(row);
  }
}
