/** Reads documents at one version, as far as a principal may see them. */
import { limits } from '../common/limits.ts';
import { namedAttachments } from '../replica/crdt/attachments.ts';
import { mapped, SharedSteps, type Steps } from '../replica/environment/turns.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { DocumentKey, DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { matching } from '../replica/query/indexes/query-plan.ts';
import { readPage } from '../replica/query/pages/page.ts';
import type { Page, PageRequest } from '../replica/query/pages/page-request.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isSystemCollection } from '../replica/values/collections.ts';
import type { Path } from '../replica/values/keypath.ts';
import { type AttachmentAccess, uploadId, uploadsCollection } from './attachments.ts';
import type { ReadFrom } from './joined-live.ts';
import { narrowedRule } from './narrowed-rule.ts';
import type { Rights } from './rights.ts';
import { filterOfRule, isPlain, tooManyBehind } from './rule-filter.ts';
import { checkRead, seen, shownPart, visibleFilter } from './sight.ts';

export class GuardedReader {
  protected readonly rights: Rights;
  protected readonly subject: string | undefined;
  readonly #reader: DocumentReader;
  /** By collection: the filter of a rule that follows references. All fields of an operation share its search. */
  #searches: Map<string, SharedSteps<Filter>> | undefined;
  /** In how many more documents `accessTo` may look. */
  #documentsLeft: number = limits.documentsSearchedForAttachments;

  /** @param subject that of the principal */
  constructor(reader: DocumentReader, rights: Rights, subject: string | undefined) {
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
    return document && seen(this.rights, document, this.#reader);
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
    if (through !== undefined) return this.attachmentsOf(through).includes(attachment) ? { through } : undefined;
    if (this.isUnlimited || this.#hasUploaded(attachment)) return { through: undefined };
    for (const document of this.#reader.documentsWith(attachment) ?? this.#all()) {
      if (this.#documentsLeft === 0) return undefined;
      this.#documentsLeft -= 1;
      if (this.attachmentsOf(document).includes(attachment)) return { through: document };
    }
    return undefined;
  }

  /** The attachments that the principal sees in a document. */
  attachmentsOf({ collection, id }: DocumentKey): readonly string[] {
    const document = this.get(collection, id);
    return document === undefined ? [] : namedAttachments(document.state);
  }

  /** A3. The cursor of an invisible document gets no values. @throws {BadUserInputError} */
  *page(request: PageRequest): Steps<Page> {
    const rule = yield* this.ruleFilter(request.collection);
    const hasLists = rule !== undefined && rule !== this.rights.visible(request.collection);
    const visible = hasLists ? yield* narrowedRule(this.#reader, request, rule) : rule;
    const filter = visibleFilter(this.rights, request, visible);
    const page = yield* readPage(this.#reader, { ...request, filter }, (id) => this.get(request.collection, id));
    if (this.rights.hidden(request.collection).length === 0) return page;
    const documents = yield* mapped(page.documents, (document) => shownPart(this.rights, document));
    return { ...page, documents };
  }

  /**
   * All matching documents, in arbitrary order and in batches: the caller may pause after each.
   * @param paths that the caller reads in them
   * @throws {BadUserInputError} the filter or a path names a hidden field
   */
  *matching(
    collection: string,
    filter: Filter | undefined,
    paths: readonly Path[] = [],
  ): Generator<readonly StoredDocument[], void, undefined> {
    checkRead(this.rights, collection, paths);
    const visible = yield* asEmptyBatches(this.visibleFilter(collection, filter));
    for (const matches of matching(this.#reader, collection, visible))
      yield matches.map((document) => shownPart(this.rights, document));
  }

  /** The filter that finds only what the principal sees. @throws {BadUserInputError} it names a hidden field */
  *visibleFilter(collection: string, filter: Filter | undefined): Steps<Filter | undefined> {
    return visibleFilter(this.rights, { collection, filter }, yield* this.ruleFilter(collection));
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
    const filter = yield* this.ruleFilter(collection);
    if (filter === undefined) return this.#reader.count(collection) > 0;
    for (const matches of matching(this.#reader, collection, filter)) {
      if (matches.length > 0) return true;
      yield;
    }
    return false;
  }

  /** A4. The number of visible documents. */
  *count(collection: string): Steps<number> {
    const filter = yield* this.ruleFilter(collection);
    if (filter === undefined) return this.#reader.count(collection);
    return yield* (yield* readPage(this.#reader, { collection, filter, order: [], first: 0 })).totalCount();
  }

  /** To be called after each write: it may change what rules find behind references. */
  protected forgetSearches(): void {
    this.#searches = undefined;
  }

  /** A14. Undefined if all documents may be seen. @throws {PayloadTooLargeError} too many match behind a reference */
  protected *ruleFilter(collection: string): Steps<Filter | undefined> {
    const rule = this.rights.visible(collection);
    if (rule === undefined || isPlain(rule)) return rule;
    this.#searches ??= new Map();
    const search = this.#searches.get(collection) ?? new SharedSteps(filterOfRule(rule, (one) => this.#idsOf(one)));
    this.#searches.set(collection, search);
    return yield* search.all();
  }

  *#idsOf({ collection, filter }: ReadFrom): Steps<readonly string[]> {
    const ids: string[] = [];
    for (const matches of matching(this.#reader, collection, filter)) {
      for (const { id } of matches) ids.push(id);
      if (ids.length > limits.liveDocuments) throw tooManyBehind(collection);
      yield;
    }
    return ids;
  }

  *#all(): Generator<DocumentKey> {
    for (const collection of this.#reader.collections()) yield* this.#reader.all(collection);
  }

  #hasUploaded(attachment: string): boolean {
    if (this.subject === undefined) return false;
    return this.#reader.get(uploadsCollection, uploadId(attachment, this.subject)) !== undefined;
  }
}

/** Does steps within a search, whose caller may pause after each batch. */
export function* asEmptyBatches<Result>(steps: Steps<Result>): Generator<readonly never[], Result, undefined> {
  let step = steps.next();
  for (; !step.done; step = steps.next()) yield [];
  return step.value;
}
