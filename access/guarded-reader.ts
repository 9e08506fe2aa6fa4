/** Reads documents at one version, as far as a principal may see them. */

import { attachmentLimits } from '../common/limits/attachments.ts';
import { namedAttachments } from '../replica/crdt/attachments.ts';
import type { DocumentName } from '../replica/crdt/delta.ts';
import { mapped, type Steps } from '../replica/environment/turns.ts';
import { awaitedId, debtorOf, owedCollection } from '../replica/hub-records/owed-attachments.ts';
import { type GroupedQuery, groupMatches } from '../replica/query/aggregates/group-matches.ts';
import { checkGroupCount, type Group, type Grouping, readPaths } from '../replica/query/aggregates/grouping.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { masksOver } from '../replica/query/filters/masks.ts';
import { isPath } from '../replica/query/hidden-fields.ts';
import type { DocumentKey, DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { readPage } from '../replica/query/pages/page.ts';
import type { Page, PageRequest } from '../replica/query/pages/page-request.ts';
import { judgedAtOnce } from '../replica/query/past/timeline.ts';
import { asEmptyBatches, countMatches, matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isSystemCollection, uploadsCollection } from '../replica/values/collections.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { Versions } from '../replica/versions.ts';
import { type AttachmentAccess, uploadId } from './attachments.ts';
import { type FormerParents, judgeByParents } from './former-parents.ts';
import type { Holdings } from './holdings.ts';
import { everything, nothing } from './judgement.ts';
import { type Masked, masked } from './masked-queries.ts';
import { PastVerdicts } from './past-verdicts.ts';
import type { Rights } from './rights.ts';
import type { ReadFrom } from './rule-filter.ts';
import { isPlain, masksOfRules } from './rule-filter.ts';
import { RulePlans } from './rule-plans.ts';
import { type PastChange, type PastJudge, type SeenSides, seenPastChange, seenSides } from './seen-change.ts';
import { unlimitedJudge, type VersionJudge, versionJudge } from './seen-versions.ts';
import { both, checkQuery, checkRead, isVisible, maskedIn, predicateOf, seen, shownPart } from './sight.ts';
import type { Referred, Verdicts } from './verdicts.ts';

export class GuardedReader {
  /** Set for a client that can move to another site. */
  holdings: Holdings | undefined;
  protected readonly rights: Rights;
  protected readonly subject: string | undefined;
  readonly #reader: DocumentReader;
  /** What the rules have found behind references. All fields of an operation share it. */
  #plans: RulePlans | undefined;
  /** In how many more documents `accessTo` may look. */
  #documentsLeft: number = attachmentLimits.documentsSearchedForAttachments;

  /** @param subject that of the principal @param shared reads the same version */
  constructor(reader: DocumentReader, rights: Rights, subject: string | undefined, shared?: GuardedReader) {
    this.#plans = shared?.plans;
    this.holdings = shared?.holdings;
    this.#reader = reader;
    this.rights = rights;
    this.subject = subject;
  }

  /** Whether no rule limits the principal. */
  get isUnlimited(): boolean {
    return this.rights.isUnlimited;
  }

  get(collection: string, id: string): StoredDocument | undefined {
    if (isSystemCollection(collection)) return undefined;
    const document = this.#reader.get(collection, id);
    if (document !== undefined) this.rights.decisions?.read(document, this.referred);
    const shown = document && seen(this.rights, document, this.referred);
    // A hidden document counts as absent, or the outcome would tell that it exists.
    if (shown === undefined) this.holdings?.checkAbsent({ collection, id });
    return shown;
  }

  /** Like `get`, for a reference field: the document may lack fields that the operation does not select. */
  target(collection: string, id: string): StoredDocument | undefined {
    return this.get(collection, id);
  }

  /** The fields that the principal may not read in a collection. */
  hidden(collection: string): readonly Path[] {
    return this.rights.hidden(collection);
  }

  /** The fields that rules keep from the principal in one document. */
  hiddenIn({ collection, id }: DocumentKey): readonly Path[] {
    const masks = masksOfRules(this.rights.masks(collection));
    const whole = masks.length > 0 ? this.#reader.get(collection, id) : undefined;
    const hidden = this.hidden(collection);
    return whole ? [...hidden, ...maskedIn(masks, whole, this.referred).filter(isPath)] : hidden;
  }

  /** A document of a system collection. Rules do not cover these: the caller decides who may know its content. */
  system(collection: string, id: string): StoredDocument | undefined {
    return isSystemCollection(collection) ? this.#reader.get(collection, id) : undefined;
  }

  /**
   * Returns how the principal may use an attachment; undefined if the principal may not use it. Does not check whether
   * the attachment exists.
   * @param through the document that must contain it; undefined allows any document, and the principal's own upload
   */
  accessTo(attachment: string, through?: DocumentKey): AttachmentAccess | undefined {
    if (through !== undefined) {
      if (!this.attachmentsOf(through).includes(attachment)) return undefined;
      return this.awaits(through, attachment) ? { through, isAwaited: true } : { through };
    }
    if (this.isUnlimited || this.#hasUploaded(attachment)) return { through: undefined };
    let access: AttachmentAccess | undefined;
    for (const document of this.#reader.documentsWith(attachment) ?? this.#all()) {
      if (this.#documentsLeft === 0) break;
      this.#documentsLeft -= 1;
      access = this.accessTo(attachment, document) ?? access;
      if (access !== undefined && !access.isAwaited) break;
    }
    return access;
  }

  /** Whether the principal must wait for an attachment of this document until a spoke has sent its bytes (S21). */
  awaits(document: DocumentKey, attachment: string): boolean {
    if (this.isUnlimited || this.#reader.count(owedCollection) === 0) return false;
    const read = (collection: string, id: string) => this.system(collection, id)?.state;
    return debtorOf(read, awaitedId(attachment, document)) !== undefined;
  }

  /** The attachments that the principal sees in a document. */
  attachmentsOf({ collection, id }: DocumentKey): readonly string[] {
    const document = this.get(collection, id);
    return document === undefined ? [] : namedAttachments(document.state);
  }

  /**
   * Reads one page of the visible documents. A cursor's sort values are looked up only in a visible document, or a
   * forged cursor could probe a hidden one.
   * @throws {BadUserInputError}
   */
  *page(request: PageRequest): Steps<Page> {
    const { collection, order } = request;
    this.rights.decisions?.listed(collection);
    checkQuery(this.rights, request);
    this.holdings?.checkList(collection, request.filter);
    const paths = order.map(({ path }) => path);
    const hasMasks = this.rights.masks(collection).length > 0;
    const query = hasMasks ? { ...request, ...(yield* this.#masked(request, paths)) } : request;
    const rule = this.rights.visible(collection);
    const documentOf = (id: string) => this.get(collection, id);
    const read = (visible: Filter | undefined) =>
      readPage(this.#reader, { ...query, filter: both(visible, query.filter) }, documentOf);
    const page = yield* rule === undefined || isPlain(rule) ? read(rule) : this.plans.page(query, rule, read);
    if (!hasMasks && this.rights.hidden(collection).length === 0) return page;
    const { referred } = this;
    const documents = yield* mapped(page.documents, (one) => shownPart(this.rights, one, referred), judgedAtOnce);
    return { ...page, documents };
  }

  /**
   * All matching documents, in arbitrary order and in batches: the caller may pause after each.
   * @throws {BadUserInputError} the filter names a hidden field
   */
  *matching(collection: string, filter: Filter | undefined): Generator<readonly StoredDocument[], void, undefined> {
    const visible = yield* asEmptyBatches(this.visibleFilter(collection, filter));
    for (const matches of matching(this.#reader, collection, visible)) {
      const { referred } = this;
      yield matches.map((document) => shownPart(this.rights, document, referred));
    }
  }

  /** @throws {BadUserInputError} there are too many groups, or the query names a hidden field */
  *groups({ collection, filter, grouping }: GroupedQuery): Steps<readonly Group[]> {
    const paths = readPaths(grouping);
    this.rights.decisions?.listed(collection);
    checkRead(this.rights, collection, paths);
    checkQuery(this.rights, { collection, filter });
    this.holdings?.checkList(collection, filter);
    const own = yield* this.#masked({ collection, filter }, paths);
    const query = { collection, filter: yield* this.#visible(collection, own.filter), grouping, masks: own.masks };
    const options = { mayShrink: false, check: ({ size }: Grouping) => checkGroupCount(size) };
    return (yield* groupMatches(this.#reader, query, options)).grouping.groups();
  }

  /**
   * The filter over whole documents that finds what the principal's filter finds among what the principal sees, in
   * this version.
   * @throws {BadUserInputError} it names a hidden field
   */
  *visibleFilter(collection: string, filter: Filter | undefined): Steps<Filter | undefined> {
    const query = { collection, filter };
    this.rights.decisions?.listed(collection);
    checkQuery(this.rights, query);
    this.holdings?.checkList(collection, filter);
    return yield* this.#visible(collection, (yield* this.#masked(query, [])).filter);
  }

  /**
   * What the principal may know of a change that was made at any time; undefined if nothing. The rules judge each
   * value by its own fields, and by the documents behind its references.
   * @param time of the change, in milliseconds since 1970
   * @param parents those of this version by default
   */
  seenChange(
    change: PastChange,
    time: number,
    parents: FormerParents = ({ collection, id }) => this.#reader.get(collection, id),
  ): PastChange | undefined {
    if (this.isUnlimited) return change;
    return seenPastChange(this.rights, change, seenSides(this.rights, change, this.#pastJudge(change, time, parents)));
  }

  /** The sides of a change whose values the rule `access.history` opens to the principal (H7). */
  sidesInHistory(change: PastChange & DocumentName, time: number, parents: FormerParents): SeenSides {
    const rule = this.rights.history(change.collection) ?? nothing;
    const present = this.#reader.get(change.collection, change.id);
    // Only its removal has the last values of a removed document, so a condition cannot be tested for earlier changes.
    const isOpen = present
      ? isVisible(this.rights, present, this.referred) && predicateOf(rule)(present, this.referred)
      : rule === everything || change.kind === 'removed';
    return seenSides(this.rights, change, this.#pastJudge(change, time, parents), isOpen ? rule : nothing);
  }

  #pastJudge({ before, after }: PastChange, time: number, parents: FormerParents): PastJudge {
    const stamp = (after ?? before)?.state.lastStamp;
    return stamp ? judgeByParents(new PastVerdicts(this.#reader, { time, stamp }), parents) : () => false;
  }

  /**
   * Returns the function that decides what the principal sees of each version, or undefined if they may not read this
   * history (H7).
   * @param id undefined for all documents
   */
  versionJudge(versions: Versions, collection: string, id: string | undefined): VersionJudge | undefined {
    if (this.isUnlimited) return unlimitedJudge;
    if (id === undefined) return undefined;
    return versionJudge(
      { rights: this.rights, reader: this.#reader, versions, subject: this.subject },
      { collection, id },
    );
  }

  /** The names of all collections in which the principal sees a document, in arbitrary order. */
  *collections(): Steps<readonly string[]> {
    const names: string[] = [];
    for (const name of this.#reader.collections())
      if (!isSystemCollection(name) && (yield* this.hasDocuments(name))) names.push(name);
    return names;
  }

  /** Whether the principal sees a document in the collection. */
  *hasDocuments(collection: string): Steps<boolean> {
    const filter = yield* this.visibleFilter(collection, undefined);
    if (filter === undefined) return this.#reader.count(collection) > 0;
    for (const matches of matching(this.#reader, collection, filter)) {
      if (matches.length > 0) return true;
      yield;
    }
    return false;
  }

  /** The number of visible documents. */
  *count(collection: string): Steps<number> {
    const filter = yield* this.visibleFilter(collection, undefined);
    if (filter === undefined) return this.#reader.count(collection);
    return yield* countMatches(this.#reader, collection, filter);
  }

  /** The number of entries of an index; undefined if it is not whole, or a rule limits the principal. */
  indexLength(collection: string, path: Path): number | undefined {
    return this.isUnlimited ? this.#reader.index(collection, path)?.length : undefined;
  }

  protected get plans(): RulePlans {
    this.#plans ??= new RulePlans(this.#reader);
    return this.#plans;
  }

  /** Reports a document as read to `EarlierWrite.onRead`, without revealing anything about it to the caller. */
  noteRead(collection: string, id: string): void {
    this.#reader.get(collection, id);
  }

  protected get referred(): Referred {
    return this.rights.followsReferences ? this.plans.verdicts : this.#reader;
  }

  /** To be called after each write: it may change what rules find behind references. @param kept still hold */
  protected forgetSearches(kept?: Verdicts): void {
    this.#plans = kept && new RulePlans(this.#reader, kept);
  }

  /** @param paths the query reads them in its matches */
  #masked(query: ReadFrom, paths: readonly Path[]): Steps<Masked> {
    const all = this.rights.masks(query.collection);
    return masked(query, all, masksOver(all, paths), (among, rule) => this.plans.filterFor(among, rule));
  }

  *#visible(collection: string, filter: Filter | undefined): Steps<Filter | undefined> {
    const rule = this.rights.visible(collection);
    const query = { collection, filter };
    return both(rule === undefined || isPlain(rule) ? rule : yield* this.plans.filterFor(query, rule), filter);
  }

  *#all(): Generator<DocumentKey> {
    for (const collection of this.#reader.collections()) yield* this.#reader.all(collection);
  }

  #hasUploaded(attachment: string): boolean {
    if (this.subject === undefined) return false;
    return this.#reader.get(uploadsCollection, uploadId(attachment, this.subject)) !== undefined;
  }
}

/** Reads a transaction, whose writes may change any verdict between two reads. */
export class TransactionReader extends GuardedReader {
  protected override get plans(): RulePlans {
    this.forgetSearches();
    return super.plans;
  }
}
