/**
 * What a principal may know of the history of one document (H7).
 *
 * The principal must see the document now or, if it is removed, as it was at its removal. Then each version is judged
 * like the event of a sink: by its own fields, and by the documents that it references.
 *
 * The rule `access.history` must hold wherever the read rules must. Without that rule, a user gets only the versions
 * that they wrote.
 */

import type { DocumentName } from '../replica/crdt/delta.ts';
import { allPaths, writesBetween, writtenPaths } from '../replica/crdt/written-paths.ts';
import { done, type Steps } from '../replica/environment/turns.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { DocumentVersion, Versions } from '../replica/versions.ts';
import { judgeByParents } from './former-parents.ts';
import { OwnVersions } from './own-versions.ts';
import { type Moment, PastVerdicts } from './past-verdicts.ts';
import type { Rights } from './rights.ts';
import { joinedIds, type RuleFilter, type Some } from './rule-filter.ts';
import { type PastChange, type PastJudge, seenPastChange, seenSides } from './seen-change.ts';
import { isVisible, predicateOf } from './sight.ts';

export interface SeenVersion extends PastChange {
  /** The fields that the principal does not see before the change, or after it. */
  readonly hidden: readonly Path[];
  readonly subject: string | undefined;
}

interface Sight {
  readonly rights: Rights;
  readonly reader: DocumentReader;
  readonly versions: Versions;
  /** Undefined if nobody is signed in. */
  readonly subject: string | undefined;
}

/** Takes versions newest first, and gives undefined for one of which the principal may know nothing. */
export type VersionJudge = (version: DocumentVersion) => Steps<SeenVersion | undefined>;

type JudgeByRules = (version: DocumentVersion) => SeenVersion | undefined;

export const unlimitedJudge: VersionJudge = (version) => done(wholeVersion(version));

/** @returns undefined if the principal may know nothing of the document's history */
export function versionJudge(sight: Sight, document: DocumentName): VersionJudge | undefined {
  const { rights, versions, subject } = sight;
  const judge = judgeByRules(sight, document);
  if (judge === undefined) return undefined;
  if (rights.history(document.collection) !== undefined) return (version) => done(judge(version));
  if (subject === undefined) return undefined;
  const own = new OwnVersions(versions, subject);
  return (version) => {
    const seen = own.has(version) ? judge(version) : undefined;
    return seen ? own.narrowed(version, seen) : done(undefined);
  };
}

function judgeByRules(sight: Sight, document: DocumentName): JudgeByRules | undefined {
  const { reader, versions } = sight;
  const present = reader.get(document.collection, document.id);
  // The last version is no removal while this replica has the removal only in its journal, or has evicted the document.
  const last = present ? undefined : firstChange(versions.ofDocument(document));
  const asReader = judgeWith(VersionVerdicts, sight, present, last);
  if (asReader || last?.kind !== 'removed' || sight.subject === undefined || last.subject !== sight.subject)
    return asReader;
  const asRemover = judgeWith(RemoverVerdicts, sight, present, last);
  return asRemover && ((version) => (version.number === last.number ? asRemover(version) : undefined));
}

/** @param last the last version of a document that is not present */
function judgeWith(
  Verdicts: typeof VersionVerdicts,
  sight: Sight,
  present: StoredDocument | undefined,
  last: DocumentVersion | undefined,
): JudgeByRules | undefined {
  const { rights, reader, versions } = sight;
  const verdictsAt = (version: DocumentVersion, { state }: StoredDocument) =>
    new Verdicts(sight, version, { time: version.time, stamp: state.lastStamp }, last?.transaction);
  const judged = present ?? last?.after() ?? last?.before();
  if (judged === undefined) return undefined;
  const rule = rights.history(judged.collection);
  const referred = last ? verdictsAt(last, judged) : reader;
  if (!isVisible(rights, judged, referred)) return undefined;
  if (rule && !predicateOf(rule)(judged, referred)) return undefined;
  // A hidden field that names the writer also hides the version's author, even after a deploy has deleted its
  // definition.
  const hidesAuthor = rights.retired(judged.collection).some(({ namesAuthor }) => namesAuthor);
  return (version) => {
    const change = wholeVersion(version);
    const verdicts = verdictsAt(version, change.after ?? change.before ?? judged);
    const sides = seenSides(rights, change, judgeOf(version, verdicts, versions), rule);
    const seen = (sides.before ?? sides.after) && seenPastChange(rights, change, sides);
    const hidden = [sides.before, sides.after].flatMap((side) => side?.hidden ?? []);
    return seen && { ...seen, hidden, subject: hidesAuthor ? undefined : version.subject };
  };
}

const judgeOf = ({ firstNumber, documents }: DocumentVersion, today: PastVerdicts, versions: Versions): PastJudge =>
  judgeByParents(today, (parent, side) =>
    versions.documentAt(parent, side === 'before' ? firstNumber : firstNumber + documents),
  );

function firstChange(versions: Iterable<DocumentVersion>): DocumentVersion | undefined {
  for (const version of versions) if (!version.isIdle) return version;
  return undefined;
}

function wholeVersion(version: DocumentVersion): SeenVersion {
  const { collection, kind, writes, subject } = version;
  const [before, after] = [version.before(), version.after()];
  // A removal that leaves a remnant names only the root, which has no keypath.
  const isPartialRemoval = after && writes.some((write) => write.kind === 'remove' && write.path.length === 0);
  const written = isPartialRemoval ? writesBetween(before?.state, after.state) : writes;
  const paths = after === undefined ? [] : before === undefined ? allPaths(after.state) : writtenPaths(written);
  return { collection, kind, paths, before, after, hidden: [], subject };
}

/** Knows from the history which of today's documents are those that a version referred to. */
class VersionVerdicts extends PastVerdicts {
  protected readonly versions: Versions;
  protected readonly version: DocumentVersion;
  readonly #removedBy: string | undefined;

  /** @param removedBy the transaction that removed the judged document */
  constructor({ reader, versions }: Sight, version: DocumentVersion, moment: Moment, removedBy: string | undefined) {
    super(reader, moment);
    this.versions = versions;
    this.version = version;
    this.#removedBy = removedBy;
  }

  /** A comment that went with its issue is judged by the issue as it was then. */
  override target(collection: string, id: string): StoredDocument | undefined {
    const present = super.target(collection, id);
    if (present !== undefined || this.#removedBy === undefined) return present;
    for (const removal of this.versions.removalsOf({ collection, id })) {
      if (removal.number < this.version.firstNumber) break;
      const former = removal.transaction === this.#removedBy ? removal.before() : undefined;
      if (former) return this.existed(former, removal.number) ? former : undefined;
    }
    return undefined;
  }

  /** A document that an undo brought back is the one that was removed. Any other creation begins another one. */
  protected override existed(document: StoredDocument, below?: number): boolean {
    let earliest: DocumentVersion | undefined;
    for (const removal of this.versions.removalsOf(document, below)) {
      if (removal.number < this.version.firstNumber) break;
      const next = firstChange(this.versions.laterThan(removal));
      if (next?.undoes === undefined) return false;
      earliest = removal;
    }
    return super.existed(earliest?.before() ?? document);
  }
}

/** Lets whoever removed a team read that removal: the memberships that were removed with it still count. */
class RemoverVerdicts extends VersionVerdicts {
  override ruleFor(document: StoredDocument, rule: RuleFilter): RuleFilter {
    const isJudged = document.collection === this.version.collection && document.id === this.version.id;
    return isJudged ? rule : super.ruleFor(document, rule);
  }

  override hasSome(some: Some, id: string, except?: ReadonlySet<string>): boolean {
    for (const version of this.versions.ofTransaction(this.version.transaction) ?? []) {
      const former = version.collection === some.collection && version.before();
      if (former && joinedIds(some, former).includes(id) && this.allows(some.filter, former)) return true;
    }
    return super.hasSome(some, id, except);
  }
}
