/** Resolvers of `history`: the versions of a document, or of a collection, newest first. */
import { type AuthorKind, kindOfAuthor } from '../access/author.ts';
import type { SeenVersion, VersionJudge } from '../access/seen-versions.ts';
import { BadUserInputError } from '../common/errors.ts';
import { historyLimits } from '../common/limits/history.ts';
import { authorFields } from '../definitions/author-fields.ts';
import { keypathsOf, storedKeypath } from '../definitions/renames.ts';
import { rootOf } from '../definitions/values.ts';
import { sizeOfDocument } from '../replica/crdt/memory.ts';
import type { MaybePromise, Steps } from '../replica/environment/turns.ts';
import { Lineages } from '../replica/undo/lineage.ts';
import { overlaps, type Path, parseKeypath } from '../replica/values/keypath.ts';
import type { DocumentVersion, HistoryStatus, Versions } from '../replica/versions.ts';
import { checkAdmin } from './admin-only.ts';
import { checkPageSize } from './arguments.ts';
import type { Context } from './context.ts';
import { checkName, namedId } from './document-names.ts';
import { checkSpelling } from './misspelt-collection.ts';
import { openCollection } from './open-collections.ts';

type Optional<Value> = Value | null | undefined;

export interface HistoryArguments {
  readonly collection: string;
  readonly id?: Optional<string>;
  readonly kind?: Optional<DocumentVersion['kind']>;
  readonly paths?: Optional<readonly string[]>;
  readonly perTransaction?: Optional<number>;
  readonly first?: Optional<number>;
  readonly after?: Optional<string>;
}

export interface VersionShape extends SeenVersion {
  /** Not judged: only its times and ids are for everybody. */
  readonly version: DocumentVersion;
}

export interface HistoryPage {
  readonly nodes: readonly VersionShape[];
  readonly hasNextPage: boolean;
  readonly endCursor: string | undefined;
}

interface Listing {
  /** Newest first. */
  below(number: number | undefined): Iterable<DocumentVersion>;
  readonly judge: VersionJudge;
  readonly isOfDocument: boolean;
}

const emptyPage: HistoryPage = { nodes: [], hasNextPage: false, endCursor: undefined };

/** @throws {BadUserInputError} @throws {ForbiddenError} */
export function history(_: unknown, args: HistoryArguments, context: Context): MaybePromise<HistoryPage> {
  const collection = openCollection(context, args.collection);
  checkHistoryIsOn(context);
  const { versions } = context.replica;
  const id = typeof args.id === 'string' ? namedId(context.reader, checkName(context, collection, args.id)) : undefined;
  if (id === undefined) checkAdmin(context, 'history without an id');
  const first = checkPageSize(args.first, 'first') ?? historyLimits.pageSize;
  const perTransaction = args.perTransaction ?? Number.POSITIVE_INFINITY;
  if (perTransaction < 1) throw new BadUserInputError('perTransaction', 'must be 1 or more, or left out');
  const [kind, paths, cursor] = [args.kind ?? undefined, checkPaths(args, context), checkCursor(args.after, versions)];
  const judge = context.reader.versionJudge(versions, collection, id);
  if (judge === undefined) return emptyPage;
  const isWanted = (seen: SeenVersion) =>
    seen.kind === (kind ?? seen.kind) && (paths === undefined || writesTo(seen, paths));
  const listing: Listing = {
    isOfDocument: id !== undefined,
    below: (number) =>
      id === undefined
        ? versions.ofCollection(collection, kind, number)
        : versions.ofDocument({ collection, id }, number),
    *judge(version) {
      const seen = !version.isIdle && (yield* judge(version));
      return seen && isWanted(seen) ? seen : undefined;
    },
  };
  function* steps(): Steps<HistoryPage> {
    if (context.reader.isUnlimited) yield* checkSpelling(collection, context);
    return yield* pageOf(listing, { first, perTransaction, cursor }, context);
  }
  return context.turns.run(steps());
}

/** @throws {BadUserInputError} */
function checkHistoryIsOn({ definitions }: Context): void {
  if (definitions.history !== undefined) return;
  throw new BadUserInputError(
    'history',
    'this site keeps no history: add history: { days: 30 } to the options of defineCollections',
  );
}

function checkPaths({ collection, paths }: HistoryArguments, { definitions }: Context): readonly Path[] | undefined {
  if ((paths?.length ?? 0) > historyLimits.paths)
    throw new BadUserInputError('paths', `name at most ${historyLimits.paths} keypaths`);
  const root = rootOf(definitions.get(collection));
  return paths?.flatMap((text) => keypathsOf(root, storedKeypath(root, parseKeypath(text, 'paths'))));
}

const writesTo = ({ kind, paths }: SeenVersion, wanted: readonly Path[]): boolean =>
  kind !== 'updated' ||
  paths.map((text) => parseKeypath(text, 'paths')).some((written) => wanted.some((path) => overlaps(written, path)));

/** The last version of a page, and how many of its transaction the pages have had. */
interface Cursor extends Pick<DocumentVersion, 'number' | 'transaction' | 'time'> {
  readonly taken: number;
}

/** The numbers of versions count hidden writes too. Among the versions of one document, the transaction is enough. */
const cursorText = ({ transaction, time, number, taken }: Cursor, isOfDocument: boolean): string =>
  (isOfDocument ? [transaction, time] : [transaction, time, number, taken]).join('-');

function checkCursor(text: Optional<string>, versions: Versions): Cursor | undefined {
  if (typeof text !== 'string') return undefined;
  const [, transaction, time, given, taken = 0] =
    /^([0-9a-f]{32})-(\d{1,15})(?:-(\d{1,15})-(\d{1,9}))?$/.exec(text) ?? [];
  if (transaction === undefined) throw new BadUserInputError('after', 'give the endCursor of a page of this history');
  const number = given ?? versions.firstNumberOf(transaction, Number(time));
  if (number === undefined)
    throw new BadUserInputError('after', 'this replica does not have that version: begin with the first page again');
  return { transaction, time: Number(time), number: Number(number), taken: Number(taken) };
}

function* pageOf(
  listing: Listing,
  { first, perTransaction, cursor }: { first: number; perTransaction: number; cursor: Cursor | undefined },
  { memory }: Context,
): Steps<HistoryPage> {
  const nodes: VersionShape[] = [];
  let end = cursor;
  const page = (hasNextPage: boolean) => ({
    nodes,
    hasNextPage,
    endCursor: end && cursorText(end, listing.isOfDocument),
  });
  for (let below = cursor?.number; ; yield) {
    const [version] = listing.below(below);
    if (version === undefined) return page(false);
    const { number, transaction, time } = version;
    const taken = transaction === end?.transaction ? end.taken + 1 : 1;
    below = taken > perTransaction ? version.firstNumber : number;
    const seen = taken > perTransaction ? undefined : yield* listing.judge(version);
    if (seen === undefined) continue;
    if (nodes.length === first) return page(true);
    for (const side of [seen.before, seen.after]) if (side) memory.retain(sizeOfDocument(side.state).memoryBytes, side);
    nodes.push({ ...seen, version });
    end = { number, transaction, time, taken };
  }
}

/** The writer of a version, unless that would give away a hidden field that names the author. */
export function subject(
  { version, hidden, subject }: VersionShape,
  _: unknown,
  { definitions }: Context,
): string | undefined {
  const definition = definitions.get(version.collection);
  const named = definition && hidden.length > 0 ? authorFields(definition) : [];
  return named.some((path) => hidden.some((other) => overlaps(path, other))) ? undefined : subject;
}

export const authorKind = ({ version }: VersionShape, _: unknown, { reader }: Context): AuthorKind | undefined =>
  reader.isUnlimited && !version.isFromHub ? kindOfAuthor(version.author, version.subject) : undefined;

/** The rest of a transaction may be hidden from users. */
export const transactionSize = ({ version }: VersionShape, _: unknown, { reader }: Context): number | undefined =>
  reader.isUnlimited ? version.documents : undefined;

export const isUndone = (
  { version }: VersionShape,
  _: unknown,
  { reader, replica, turns }: Context,
): MaybePromise<boolean | undefined> =>
  reader.isUnlimited ? turns.run(new Lineages(replica.versions).isUndone(version)) : undefined;

/** @throws {ForbiddenError} */
export function status(_: unknown, __: unknown, context: Context): HistoryStatus | undefined {
  checkAdmin(context, 'historyStatus');
  return context.definitions.history && context.replica.versions.status();
}
