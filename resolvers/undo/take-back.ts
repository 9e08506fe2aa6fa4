/** One run of an undo: it finds the transaction, and plans, judges and makes the writes. */
import { authorOf } from '../../access/author.ts';
import { detach } from '../../access/dependents.ts';
import { putRecord } from '../../access/erasure.ts';
import type { Touched } from '../../access/guarded-writer.ts';
import { MigratedWrites } from '../../access/migrated-writes.ts';
import { markAsUsed, unusedCollection } from '../../access/unused.ts';
import { NotUniqueError, UndoUnavailableError } from '../../common/errors.ts';
import { undoLimits } from '../../common/limits/history.ts';
import { clearing } from '../../definitions/sets.ts';
import { namedAttachments } from '../../replica/crdt/attachments.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { stampsInNode } from '../../replica/crdt/document.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import { cascadeId, cascadesCollection } from '../../replica/hub-records/pending-cascades.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { Lineages, lastUndo, undoneRemovalsCollection } from '../../replica/undo/lineage.ts';
import { overlaps } from '../../replica/values/keypath.ts';
import type { DocumentVersion, Versions } from '../../replica/versions.ts';
import type { Context } from '../context.ts';
import { mayHaveCascaded } from './cascades.ts';
import { type PlannedUndo, UndoPlan, undoneAtOnce } from './plan.ts';
import { UndoRules, undoRefused } from './rules.ts';

export interface UndoArguments {
  readonly transaction: string;
  readonly collection?: string | null | undefined;
  /** At most so many documents are written. */
  readonly first?: number | null | undefined;
  /** Nothing is written if anything would be skipped. */
  readonly whole?: boolean | null | undefined;
}

/** The result of an undo, with only the documents and fields that the principal may read. */
export interface Undone {
  readonly written: readonly PlannedUndo[];
  readonly skipped: readonly (PlannedUndo['skipped'][number] & Pick<PlannedUndo, 'version'>)[];
}

/** @throws {UndoUnavailableError} */
export function keptVersions({ definitions, replica }: Context): Versions {
  const versions = replica.versions;
  if (definitions.history && versions.status()) return versions;
  throw new UndoUnavailableError(
    'this site keeps no history: set the site option history, such as { days: 30 }, for later writes',
  );
}

/** @throws {UndoUnavailableError} @throws {ForbiddenError} @throws {BadUserInputError} */
export function* takeBack(
  writer: DocumentWriter,
  asked: UndoArguments,
  context: Context,
  touched?: Touched,
): Steps<Undone> {
  const { definitions, replica } = context;
  const [{ transaction: undoes }, versions] = [asked, keptVersions(context)];
  const first = firstVersion(versions, undoes, context);
  // An undo that is not in the log yet is missing from the history. This read makes the commit wait for it, and run
  // again.
  writer.get(lastUndo.collection, lastUndo.id);
  writer.require(lastUndo.collection, lastUndo.id);
  const lineages = new Lineages(versions);
  const { isInverse: isRedo } = yield* lineages.descentOf(first);
  const cascades = (collection: string) => isRedo && mayHaveCascaded(collection, context);
  const planned = yield* new UndoPlan(writer, definitions, versions, cascades).of(first, asked.collection ?? undefined);
  const rules = replica.rights.isUnlimited ? undefined : new UndoRules(writer, replica.rights, context);
  const shown = new Set<PlannedUndo>();
  const admit = (undo: PlannedUndo) => {
    rules?.admit(undo);
    if (!rules || rules.shows(undo.present)) shown.add(undo);
  };
  yield* each(planned, admit, undoneAtOnce);

  const ofKind = (kind: PlannedUndo['kind']) => planned.filter((undo) => undo.kind === kind && undo.writes());
  const all = [...ofKind('created'), ...ofKind('updated'), ...ofKind('removed').reverse()];
  const isHeldUp = asked.whole && planned.some(({ skipped }) => skipped.length > 0);
  const written = isHeldUp ? [] : all.slice(0, asked.first ?? undefined);
  if (asked.whole && !isHeldUp) checkWhole(first, planned, writer, context);
  const earlier = { time: writer.time, client: undefined };
  const backdate = ({ before }: PlannedUndo) => {
    for (const { time } of before ? stampsInNode(before.state.root) : [])
      earlier.time = Math.min(earlier.time, time || writer.time);
  };
  yield* each(written, backdate, undoneAtOnce);
  const end = writer.beginUndo({ undoes, earlier, explain: (error) => explained(error, writer, rules) });
  const write = (undo: PlannedUndo) => {
    const { collection, id } = undo.version;
    touched?.add(collection, id);
    if (needsCondition(undo, written.length)) writer.require(collection, id);
    if (rules) rules.judge(undo, () => restore(writer, undo, context));
    else restore(writer, undo, context);
    if (undo.kind === 'removed' && cascades(collection))
      putRecord(writer, cascadesCollection, cascadeId(undo.version), { collection, id, time: writer.time });
  };
  yield* each(written, write, undoneAtOnce);
  const follow = ({ referrer: { collection, id }, link }: PlannedUndo['followers'][number]) => {
    const { queried: path, onRemove } = link.reference;
    const document = writer.stored(collection, id);
    if (!document || !onRemove) return;
    touched?.add(collection, id);
    if (onRemove !== 'clear') writer.require(collection, id);
    detach(writer, definitions, document, { collection, path, onRemove }, link.id);
  };
  yield* each(
    written.flatMap(({ followers }) => followers),
    follow,
    undoneAtOnce,
  );
  if (rules) yield* each(written, (undo) => rules.confirm(undo), undoneAtOnce);
  end();
  const note = (collection: string, id: string) => putRecord(writer, collection, id, { undoes });
  if (written.length > 0) note(lastUndo.collection, lastUndo.id);
  if (definitions.spokes && written.some(({ changes }) => changes.some(({ by }) => by !== undefined)))
    claim(writer, yield* lineages.nextClaim(first));
  const back = new Set(written.flatMap(({ kind, version }) => (kind === 'created' ? version.collection : [])));
  if ([...back].some((collection) => mayHaveCascaded(collection, context))) note(undoneRemovalsCollection, undoes);

  const skipped: Undone['skipped'][number][] = [];
  const report = (undo: PlannedUndo) => {
    const { version } = undo;
    const document = rules && (writer.stored(version.collection, version.id) ?? undo.after ?? undo.before);
    if (undo.kind !== 'removed' && rules?.shows(document)) shown.add(undo);
    for (const { path, reason } of undo.skipped) {
      if (!rules) skipped.push({ version, path, reason });
      // The referring document may be hidden.
      else if (rules.shows(document, path))
        skipped.push({ version, path, reason: reason === 'REFERRED_TO' ? 'WRITTEN_SINCE' : reason });
    }
  };
  yield* each(planned, report, undoneAtOnce);
  // An empty answer would say that all is undone already.
  if (isHeldUp && skipped.length === 0) throw undoRefused();
  return { written: written.filter((undo) => shown.has(undo)), skipped };
}

/** To a user, the transaction of somebody else is unknown. */
function firstVersion(versions: Versions, transaction: string, { principal, replica }: Context): DocumentVersion {
  const [found, { isUnlimited }] = [versions.ofTransaction(transaction), replica.rights];
  const [first] = found ?? [];
  if (isUnlimited && found && !first)
    throw new UndoUnavailableError('the documents of this transaction were erased, and never come back');
  if (first === undefined || !(isUnlimited || (first.author !== undefined && first.author === authorOf(principal)))) {
    const since = new Date(versions.status()?.completeSince ?? 0).toISOString();
    throw new UndoUnavailableError(
      `the history has no such transaction${isUnlimited ? ` since ${since}` : ' of yours'}: it is too old, unknown, or not in this replica's log yet. Take its id from history, or from extensions.causality.transaction${replica.isSpoke ? '. If it was made at another site, undo it at the hub' : ''}`,
    );
  }
  if (first.isFromHub)
    throw new UndoUnavailableError('this change came from the hub: find its transaction there, and undo it there');
  if (first.asAdmin && !isUnlimited) throw undoRefused();
  return first;
}

/**
 * With `whole`, refuses an undo that could leave a part which `skipped` would not list.
 * @throws {UndoUnavailableError} @throws {ForbiddenError}
 */
function checkWhole(
  first: DocumentVersion,
  planned: readonly PlannedUndo[],
  writer: DocumentWriter,
  { replica }: Context,
): void {
  if (planned.length < first.documents) {
    // A user gets no reason, as the erased document may have been hidden from them.
    if (!replica.rights.isUnlimited) throw undoRefused();
    throw new UndoUnavailableError('a document of this transaction was erased: undo the rest without whole');
  }
  // A site decides about all documents but those that it shares with its hub.
  const isHubsToRemove = (undo: PlannedUndo) =>
    undo.kind === 'removed' && undo.writes() && undo.present && !writer.decides(undo.present, []);
  if (planned.length > 1 && planned.some(isHubsToRemove))
    throw new UndoUnavailableError(
      'the hub may keep a document that this undo removes, if somebody has edited it there: undo it at the hub, or without whole',
    );
}

/**
 * Whether the undo requires a document to be unchanged. Increments merge with anything, and a large undo would never
 * commit while others write to any of its documents.
 */
const needsCondition = ({ kind, changes }: PlannedUndo, documents: number): boolean =>
  kind !== 'updated' || (documents <= undoLimits.requiredDocuments && changes.every(({ by }) => by === undefined));

/**
 * Claims the undo of an increment, so that a spoke's concurrent undo does not take it back again. Each claim deletes a
 * few old ones, so they do not pile up.
 */
function claim(writer: DocumentWriter, { collection, id }: DocumentName): void {
  const [first, second, third] = writer.all(collection);
  for (const old of [first, second, third])
    if (old && old.id !== id && millisecondsOf(writer.time - old.state.lastStamp.time) > undoLimits.claimMilliseconds)
      writer.remove(collection, old.id);
  putRecord(writer, collection, id, {});
}

function restore(writer: DocumentWriter, undo: PlannedUndo, { definitions }: Context): void {
  const { collection, id } = undo.version;
  const restored = writer.restore(
    collection,
    id,
    undo.changes.flatMap(({ intents }) => intents),
  );
  if (restored === undefined) return;
  let document = restored;
  for (const link of undo.cleared)
    if (!undo.skipped.some(({ path, reason }) => reason === 'WRITTEN_SINCE' && overlaps(path, link.path)))
      document = writer.update(collection, id, clearing(document, link.reference.queried, link.id), () => false);
  if (writer.count(unusedCollection) > 0)
    for (const attachment of namedAttachments(restored.state, undo.present?.state)) markAsUsed(writer, attachment);
  const definition = definitions.get(collection);
  if (definition?.migrate) new MigratedWrites(writer, false, () => {}).migrate(definition, id);
}

function explained(error: NotUniqueError, writer: DocumentWriter, rules: UndoRules | undefined): Error {
  const { collection, id, fields } = error.details;
  const document = writer.stored(collection, id);
  if (rules && !rules.showsKey(document, fields)) return undoRefused();
  const remedy = `it took that from ${JSON.stringify(id)} meanwhile, so nothing was undone. Change or remove it, and undo again`;
  return new NotUniqueError(collection, id, fields, remedy);
}
