/**
 * The writer beneath the access rules, in a site with unique keys. Every write passes it, also one that follows from a
 * removal, and it sees the documents that the principal does not.
 */
import { invariant } from '../../common/invariant.ts';
import { memoized } from '../../common/memoized.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { memberAt } from '../../definitions/required.ts';
import { haveUniqueKeys, type UniqueKey } from '../../definitions/unique-keys.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import type { DocumentWriter, Requests } from '../../replica/transaction.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { Constraints } from './constraints.ts';
import type { OwnSite } from './key-requests.ts';
import { Answers } from './linked-keys.ts';
import type { BlockHolder, NumberingDevice } from './reservations.ts';
import { changedFields, changingOperations } from './unchanged-values.ts';

/** By the writers that `constraining` has made. */
const constraintsOf = new WeakMap<DocumentWriter, Constraints>();

/**
 * Makes the requests of a transaction keep the unique keys.
 * @param device is the same in all calls for a transaction
 */
export type Constrain = (requests: Requests, device?: NumberingDevice) => Requests;

export function constraining(definitions: Definitions, site: OwnSite): Constrain {
  if (!haveUniqueKeys(definitions.collections)) return (requests) => requests;
  const made = new WeakMap<Requests, Requests>();
  return (requests, device) =>
    made.getOrInsertComputed(requests, () => constrainedRequests(requests, definitions, site, device));
}

function constrainedRequests(
  requests: Requests,
  definitions: Definitions,
  site: OwnSite,
  device: NumberingDevice | undefined,
): Requests {
  const { name } = site;
  const linking = name === undefined ? undefined : { site, name, answers: new Answers() };
  const reserving = { site, device, hasCaughtUp: false };
  // All requests of a run get the same writer.
  const over = memoized((writer: DocumentWriter) => {
    const constraints = new Constraints(writer, definitions, linking, reserving);
    const constrained = constrainedWriter(writer, constraints);
    constraintsOf.set(constrained, constraints);
    return constrained;
  });
  return {
    requestInSteps: (run) => requests.requestInSteps((writer, newId) => run(over(writer), newId)),
    requestMany: (collection, filterIn, run) =>
      requests.requestMany(collection, filterIn, (writer, ids) => run(over(writer), ids)),
    get checks() {
      return requests.checks;
    },
    verify: (verify) => requests.verify(verify),
    refresh: () => requests.refresh(),
  };
}

/** @param writer that of a constrained request @returns the unused numbers of the block */
export function fillBlock(writer: DocumentWriter, key: UniqueKey, holder: BlockHolder): readonly number[] {
  const constraints = constraintsOf.get(writer);
  invariant(constraints !== undefined, 'a site with a sequence constrains all its requests');
  return constraints.fill(key, holder);
}

const constrainedWriter = (writer: DocumentWriter, constraints: Constraints): DocumentWriter => ({
  upsert(collection, id, fields, strategy, isCounter, defaults) {
    const keys = constraints.keysOf(collection);
    if (keys === undefined) return writer.upsert(collection, id, fields, strategy, isCounter, defaults);
    const before = writer.stored(collection, id);
    const changed = before ? changedFields(keys, before, fields) : fields;
    // An upsert without fields would replace the root's presence entries, which show that a document is a remnant or
    // has two creators (R1, R2). So it writes nothing to an existing document.
    const how = changed !== fields && Object.keys(changed).length === 0 ? 'INSERT_IF_ABSENT' : strategy;
    const after = writer.upsert(collection, id, changed, how, isCounter, defaults);
    return constraints.wrote(before, after, (path) => (memberAt(fields, path) ?? null) !== null);
  },

  update(collection, id, operations, isCounter) {
    const keys = constraints.keysOf(collection);
    const before = keys && writer.get(collection, id);
    if (keys === undefined || before === undefined) return writer.update(collection, id, operations, isCounter);
    const after = writer.update(collection, id, changingOperations(keys, before, operations), isCounter);
    return constraints.wrote(before, after, (path) => operations.some((operation) => gives(operation, path)));
  },

  remove(collection, id, options) {
    const before = constraints.keysOf(collection) && writer.get(collection, id);
    if (before) constraints.removed(before);
    return writer.remove(collection, id, options);
  },

  restore(collection, id, intents) {
    if (constraints.keysOf(collection) === undefined) return writer.restore(collection, id, intents);
    const [before, after] = [writer.stored(collection, id), writer.restore(collection, id, intents)];
    if (before && !after) constraints.removed(before);
    return after && constraints.wrote(before, after, (path) => (valueAt(after.state, path) ?? null) !== null);
  },

  beginUndo(undoing) {
    constraints.explain = undoing.explain;
    return writer.beginUndo(undoing);
  },

  noteAdmin: () => writer.noteAdmin(),
  time: writer.time,
  isEarlier: writer.isEarlier,
  sight: writer.sight,
  get checks() {
    return writer.checks;
  },
  isRemoved: (collection, id) => writer.isRemoved(collection, id),
  redo: (collection, id, intent) => writer.redo(collection, id, intent),
  evict: (collection, id) => writer.evict(collection, id),
  require: (collection, id) => writer.require(collection, id),
  atomically: (write) => writer.atomically(write),
  asOfNow: (write) => writer.asOfNow(write),
  asIfWon: (collection, id) => writer.asIfWon(collection, id),
  hasUnseen: (collection, id, paths) => writer.hasUnseen(collection, id, paths),
  atEnd: (work) => writer.atEnd(work),
  postpone: (errand) => writer.postpone(errand),
  atCommit: (check) => writer.atCommit(check),
  requireUnchanged: (collection, id, token) => writer.requireUnchanged(collection, id, token),
  decides: (document, paths) => writer.decides(document, paths),
  stored: (collection, id) => writer.stored(collection, id),
  get: (collection, id) => writer.get(collection, id),
  select: writer.select?.bind(writer),
  scan: writer.scan?.bind(writer),
  all: (collection) => writer.all(collection),
  collections: () => writer.collections(),
  count: (collection) => writer.count(collection),
  indexes: writer.indexes?.bind(writer),
  index: (collection, path) => writer.index(collection, path),
  lateIndexes: writer.lateIndexes,
  loggedIndex: (collection, path) => writer.loggedIndex(collection, path),
  documentsWith: (attachment) => writer.documentsWith(attachment),
  noteQuery: (how, note) => writer.noteQuery(how, note),
});

/** Whether an operation sets a value other than null at a keypath. */
const gives = (operation: UpdateOperation, path: Path): boolean =>
  operation.kind === 'set' &&
  operation.path.every((key, depth) => key === path[depth]) &&
  (memberAt(operation.value, path.slice(operation.path.length)) ?? null) !== null;
