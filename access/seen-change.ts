/** What a principal may know of one change of a document, given its values before and after. */
import { valueAt } from '../replica/crdt/document.ts';
import { allPaths } from '../replica/crdt/written-paths.ts';
import { type Hidden, hidesAll, isPath, withoutHidden } from '../replica/query/hidden-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path, parseKeypath } from '../replica/values/keypath.ts';
import type { Rights } from './rights.ts';
import type { RuleFilter } from './rule-filter.ts';

/** One version of a document in sight. */
export interface Side extends Concealment {
  /** Without the hidden fields. */
  readonly shown: StoredDocument;
}

interface Concealment {
  /** The fields that rules hide. Only these can differ between two sides. */
  readonly hidden: readonly Path[];
  /** Whether a keypath is within one of them, or within an undefined field. */
  hides(path: Path): boolean;
}

const concealmentOf = (hidden: readonly Hidden[]): Concealment => ({
  hidden: hidden.filter(isPath),
  hides: (path) => hidesAll(hidden, path),
});

/** @param masked the fields that masks hide in it */
export function sideOf(rights: Rights, document: StoredDocument, masked: readonly Hidden[]): Side {
  const hidden = [...rights.hidden(document.collection), ...masked];
  return { shown: withoutHidden(document, hidden), ...concealmentOf(hidden) };
}

/** Whether a write to a keypath is hidden, because the field is hidden before or after it. */
export const hidesWrite = (sides: readonly Concealment[], written: Path): boolean =>
  sides.some(({ hides }) => hides(written));

/** The fields whose values appear or disappear. */
export const turnedPaths = (was: Side, is: Side): readonly string[] => [...onlyIn(was, is), ...onlyIn(is, was)];

const onlyIn = ({ shown }: Side, { hidden }: Side): readonly string[] =>
  hidden.filter((path) => valueAt(shown.state, path) !== undefined).map(formatKeypath);

export interface PastChange {
  readonly collection: string;
  readonly kind: 'created' | 'updated' | 'removed';
  /** The written keypaths. */
  readonly paths: readonly string[];
  /** Undefined if there was no document, or if its value was not kept. */
  readonly before: StoredDocument | undefined;
  readonly after: StoredDocument | undefined;
}

export type ChangeSide = 'before' | 'after';

/** Whether a rule allows a document as it was on one side of a change. */
export type PastJudge = (rule: RuleFilter, document: StoredDocument, side: ChangeSide) => boolean;

/** What the principal sees of a document before a change, and after it. */
export type SeenSides = Readonly<Record<ChangeSide, Side | undefined>>;

/** @param further a condition that each side must meet, beside the read rules */
export function seenSides(rights: Rights, change: PastChange, judge: PastJudge, further?: RuleFilter): SeenSides {
  const conditions = [rights.visible(change.collection), further].filter((rule) => rule !== undefined);
  const seen = (side: ChangeSide): Side | undefined => {
    const document = change[side];
    if (document === undefined || !conditions.every((rule) => judge(rule, document, side))) return undefined;
    const closed = rights.masks(change.collection).filter(({ filter }) => !judge(filter, document, side));
    const masked = closed.flatMap(({ paths }) => paths);
    return sideOf(rights, document, masked);
  };
  return { before: seen('before'), after: seen('after') };
}

/**
 * A document that comes into sight is `created`, and one that leaves it is `removed`. A value that was not kept cannot
 * be judged: without any, only a principal who sees all documents of the collection learns of the change.
 * @returns undefined if the principal may know nothing of it
 */
export function seenPastChange(
  rights: Rights,
  change: PastChange,
  { before: was, after: is }: SeenSides,
): PastChange | undefined {
  const { collection, kind, before, after } = change;
  const masks = rights.masks(collection);
  const sides: Concealment[] = [was, is].filter((side) => side !== undefined);
  if (sides.length === 0) {
    if ((before ?? after) !== undefined || rights.visible(collection) !== undefined) return undefined;
    sides.push(concealmentOf([...rights.hidden(collection), ...masks.flatMap(({ paths }) => paths)]));
  }
  const seen = { collection, before: was?.shown, after: is?.shown };
  if (after !== undefined && is === undefined) return { ...seen, kind: 'removed', paths: [] };
  if (is !== undefined && was === undefined && (before !== undefined || kind === 'created'))
    return { ...seen, kind: 'created', paths: allPaths(is.shown.state) };
  const written = change.paths.filter((path) => !hidesWrite(sides, parseKeypath(path, 'paths')));
  const paths = [...new Set([...written, ...(was && is ? turnedPaths(was, is) : [])])];
  return kind === 'updated' && paths.length === 0 ? undefined : { ...seen, kind, paths };
}
