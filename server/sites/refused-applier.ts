/**
 * Applies refused writes at the hub, for its operator.
 * - Each write becomes one backdated transaction (W1), so it merges as if the hub had taken it. That transaction
 *   removes the record of the refusal on condition that it is still there, so the write takes effect once.
 * - A refusal keeps no record of an attachment. The spoke owes the bytes of each attachment to which it had no right.
 */
import { followRemoval } from '../../access/dependents.ts';
import { unusedCollection } from '../../access/unused.ts';
import { ForbiddenError, OutcomeUnknownError, StoreUnavailableError, TidelineError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { linkedFileLimits, linkStatusLimits } from '../../common/limits/linked-sites.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { namedAttachments } from '../../replica/crdt/attachments.ts';
import { pause, type Timers } from '../../replica/environment/timers.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import {
  type AttachmentRight,
  awaitedCollection,
  awaitedId,
  owedCollection,
  owedId,
} from '../../replica/hub-records/owed-attachments.ts';
import { redoRefused } from '../../replica/hub-records/refused-backfills.ts';
import {
  contentOf,
  partIdsOf,
  refusedPartsCollection,
  rightsOfRefused,
  type Written,
} from '../../replica/hub-records/refused-writes.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter, EarlierWrite } from '../../replica/transaction.ts';
import { attachmentsCollection, isSystemCollection, refusedCollection } from '../../replica/values/collections.ts';
import { attachmentsIn } from '../../replica/values/value.ts';
import type { AppliedWrites } from '../../resolvers/link-status.ts';
import { text, time } from '../../resolvers/refused-writes.ts';
import { isAttachmentId } from '../../uploads/records/attachments.ts';
import { actorOf } from '../jobs/tools.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import { TouchedDocuments } from '../operation/touched-documents.ts';
import { refusedInOrder } from './refused-order.ts';

export interface RefusedApplierOptions {
  readonly replica: Pick<Replica, 'read' | 'begin' | 'commit' | 'turns'>;
  readonly definitions: Definitions;
  readonly timers: Timers;
  readonly audit: AuditLog | undefined;
  readonly isLinked: (spoke: string) => boolean;
}

interface Refused {
  readonly record: StoredDocument;
  readonly spoke: string;
  readonly content: readonly Written[];
  readonly rights: ReadonlyMap<string, AttachmentRight>;
}

const actor = actorOf('refused-writes');
const pollMilliseconds = 20;

export class RefusedApplier {
  readonly #options: RefusedApplierOptions;

  constructor(options: RefusedApplierOptions) {
    this.#options = options;
  }

  /**
   * Stops at a write that fails, as later ones may build on it.
   * @throws {StoreUnavailableError} @throws {OutcomeUnknownError}
   */
  async apply(filter: Filter): Promise<AppliedWrites> {
    const ids = await this.#inOrder(filter);
    let isLate = false;
    using _ = this.#options.timers.after(linkStatusLimits.applyingMilliseconds, () => {
      isLate = true;
    });
    let applied = 0;
    for (const [index, id] of ids.entries()) {
      const remaining = ids.length - index;
      if (isLate) return { applied, remaining };
      try {
        if (await this.#applyOne(id)) applied += 1;
      } catch (error) {
        const isTemporary = error instanceof StoreUnavailableError || error instanceof OutcomeUnknownError;
        if (isTemporary || !(error instanceof TidelineError)) throw error;
        return { applied, remaining, failedId: id, problem: error.message };
      }
    }
    return { applied, remaining: 0 };
  }

  async #inOrder(filter: Filter): Promise<readonly string[]> {
    const { replica } = this.#options;
    using view = replica.read();
    return await replica.turns.run(refusedInOrder(view, filter));
  }

  /** @returns false if somebody else has applied or dismissed the write */
  async #applyOne(id: string): Promise<boolean> {
    const { definitions, audit } = this.#options;
    const refused = this.#read(id);
    if (refused === undefined) return false;
    await this.#askForFiles(refused);
    const { record } = refused;
    const touched = new TouchedDocuments();
    let isThere = false;
    const write = function* (writer: DocumentWriter): Steps<void> {
      writer.require(refusedCollection, id);
      isThere = writer.remove(refusedCollection, id);
      if (isThere) yield* redo(writer, refused, definitions, touched);
    };
    const earlier = {
      basedOn: undefined,
      writtenAt: time(record, 'writtenAt'),
      client: undefined,
      isDefaultClient: false,
    };
    const token = await this.#commit(write, earlier, text(record, 'subject'));
    if (isThere) audit?.job(actor, touched, { token });
    return isThere;
  }

  /** @throws {BadUserInputError} @throws {ForbiddenError} */
  #read(id: string): Refused | undefined {
    using view = this.#options.replica.read();
    const record = view.get(refusedCollection, id);
    if (record === undefined) return undefined;
    const content = contentOf(view, record);
    if (content.some(isForged)) throw new ForbiddenError('it writes to a document that no client can write to');
    return { record, spoke: text(record, 'spoke') ?? '', content, rights: rightsOfRefused(record) };
  }

  /** Waits a little for their records, which other spokes get only together with a document. */
  async #askForFiles({ spoke, content }: Refused): Promise<void> {
    const { replica, timers, isLinked } = this.#options;
    const isUnknown = (attachment: string) => {
      using view = replica.read();
      return view.get(attachmentsCollection, attachment) === undefined;
    };
    const unknown = content.flatMap(attachmentsOf).filter(isUnknown);
    if (unknown.length === 0) return;
    await this.#commit((writer) => each(unknown, (attachment) => noteDebt(writer, attachment, spoke)));
    let left = isLinked(spoke) ? linkedFileLimits.questionMilliseconds : 0;
    for (; left > 0 && unknown.some(isUnknown); left -= pollMilliseconds) await pause(timers, pollMilliseconds);
  }

  /** @returns the token */
  async #commit(write: (writer: DocumentWriter) => Steps<void>, earlier?: EarlierWrite, subject?: string) {
    const { replica } = this.#options;
    const transaction = replica.begin(earlier);
    try {
      await replica.turns.run(
        transaction.requestInSteps(function* (writer) {
          yield* write(writer);
          return [];
        }),
      );
      const { token, again } = await replica.commit(transaction, actor.author, undefined, subject);
      again?.close();
      return token;
    } finally {
      transaction.close();
    }
  }
}

/** S22. A spoke may send anything, and "apply all" must not let it end sessions or forge records. */
const isForged = ({ collection, id }: Written): boolean =>
  isSystemCollection(collection) || collection === '' || id === '' || Buffer.byteLength(id) > documentLimits.idBytes;

const attachmentsOf = ({ operations }: Written): readonly string[] =>
  operations
    .flatMap((intent) => (intent.kind === 'assign' ? [...attachmentsIn(intent.value)] : []))
    .filter(isAttachmentId);

function* redo(
  writer: DocumentWriter,
  refused: Refused,
  definitions: Definitions,
  touched: TouchedDocuments,
): Steps<void> {
  for (const part of partIdsOf(refused.record)) writer.remove(refusedPartsCollection, part);
  const removed: Written[] = [];
  for (const written of refused.content) {
    const { collection, id, operations } = written;
    touched.add(collection, id);
    noteAttachments(writer, written, refused);
    const hasExisted = writer.stored(collection, id) !== undefined;
    yield* redoRefused(writer, written, refused.spoke);
    if (hasExisted && operations.some(({ kind, path }) => kind === 'remove' && path.length === 0))
      removed.push(written);
    yield;
  }
  // The spoke knew only the dependents in its scope.
  for (const document of removed)
    yield* followRemoval(writer, definitions, document, ({ collection, id }) => touched.add(collection, id));
}

const noteDebt = (writer: DocumentWriter, attachment: string, spoke: string) =>
  writer.upsert(owedCollection, owedId(attachment, spoke), { spoke }, 'MERGE', () => false);

/** The operator allows the write, but cannot tell whose file an id names. */
function noteAttachments(writer: DocumentWriter, written: Written, { spoke, rights }: Refused): void {
  const attachments = attachmentsOf(written);
  const former = attachments.length > 0 ? writer.get(written.collection, written.id) : undefined;
  const kept = new Set(former && namedAttachments(former.state));
  for (const attachment of attachments) {
    writer.remove(unusedCollection, attachment);
    if (kept.has(attachment)) continue;
    if (!rights.has(attachment)) noteDebt(writer, attachment, spoke);
    const { debtor } = rights.get(attachment) ?? { debtor: spoke };
    if (debtor !== undefined)
      writer.upsert(awaitedCollection, awaitedId(attachment, written), { spoke: debtor }, 'MERGE', () => false);
  }
}
