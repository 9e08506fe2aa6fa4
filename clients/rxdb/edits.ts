/**
 * What a document remembers of its unsent edits: when they were made, and what their user had seen. Pure.
 *
 * An edit is based on the newest state that the copy has stored. But where the server's value is stored under an
 * unsent edit, the user does not see it: that place keeps its token until it shows the server's value again.
 * Edits that share a place are joined, with the older token and the later time. Others are sent one by one,
 * unless they were made at about the same moment and have the same token.
 */

import { deepEqual } from 'rxdb';
import { keysOf } from '../connection/keypath.ts';
import type { EditMoment } from '../connection/moments.ts';
import type { RequestError } from '../connection/request-error.ts';
import type { Conflict } from '../connection/status.ts';
import { nothingSeen } from '../outbox/outbox-write.ts';
import { type Fields, type IsCounter, merged, type State } from './merge.ts';
import { changedIn, differing, distinct, type Path, touching } from './paths.ts';

/** Null if it is not known what the user had seen, as for the edits that a former release stored. */
export type Basis = string | null;

interface Dated {
  /** By RxDB's clock, which follows the device's, but never goes back within a page. */
  readonly at: number;
  /** W41. Missing for insertions, removals, and the edits of a former release. */
  readonly moment?: EditMoment | undefined;
}

interface Edit extends Dated {
  readonly paths: readonly Path[];
  /** The keypaths of the conflicts that it settles. */
  readonly settles: readonly string[];
}

interface Unseen {
  readonly paths: readonly Path[];
  readonly since: Basis;
}

/** What the copy knows of the server's document. Former releases stored only `fields`. */
export interface Known {
  readonly fields: Fields;
  /** Of the change that brought the fields. */
  readonly token?: string;
  /** The round in which they were stored. */
  readonly round?: string;
  readonly conflicts?: readonly Conflict[];
  /** The oldest first. */
  readonly unseen?: readonly Unseen[];
  /** The oldest first. No two share a place. */
  readonly edits?: readonly Edit[];
}

export interface Local {
  /** As the server's JSON, unless there is a fault. */
  readonly fields: State;
  /** Undefined if the server has no such document, as far as this copy knows. */
  readonly known: Known | undefined;
  /** Says which of the fields JSON cannot hold. */
  readonly fault?: RequestError;
}

/** How far the whole copy is. */
export interface Standing {
  /** No document is older than this state. */
  readonly token: string | undefined;
  /** Changes whenever the copy has caught up, which makes `token` as good as that of any document before. */
  readonly round: string;
}

/** A document as the server has it. */
export interface Arrival {
  readonly fields: State;
  readonly conflicts: readonly Conflict[];
  readonly token: string;
}

/** The edits of a document that one request carries. */
export interface Part extends Dated {
  readonly fields: State;
  readonly settles: readonly string[];
  readonly basedOn: Basis;
  /** Whether the document has no others. */
  readonly isAll: boolean;
}

/** Edits that are at most so many milliseconds apart count as made at once, like those of a bulk write. */
export const atOnce = 100;

const dateOf = ({ at, moment }: Dated): number => moment?.date ?? at;

export const areAtOnce = (one: Dated, other: Dated): boolean => Math.abs(dateOf(one) - dateOf(other)) <= atOnce;

const whole: Path = [];

const settlesOf = (known: Known | undefined): string[] => known?.edits?.flatMap(({ settles }) => settles) ?? [];

export const isEdited = ({ fields, known, fault }: Local): boolean =>
  fault !== undefined || !deepEqual(fields, known?.fields ?? null) || settlesOf(known).length > 0;

/** Without those that an unsent edit settles. */
export function conflictsOf({ fields, known }: Local): readonly Conflict[] {
  const settled = new Set(settlesOf(known));
  return fields === null ? [] : (known?.conflicts ?? []).filter(({ path }) => !settled.has(path));
}

function editedPaths({ fields, known }: Local): readonly Path[] {
  if (fields === null) return known === undefined ? [] : [whole];
  return [...differing(known?.fields ?? {}, fields), ...settlesOf(known).map(keysOf)];
}

/** What the user had seen of each place: the first entry that touches it tells. */
function basesOf(known: Known | undefined, { token, round }: Standing): readonly Unseen[] {
  if (known === undefined) return [{ paths: [whole], since: nothingSeen }];
  // Documents can share a request only if they share a token.
  const since = (known.round === round ? known.token : token) ?? known.token ?? null;
  return [...(known.unseen ?? []), { paths: [whole], since }];
}

/** Gives each path to the first of the groups that touches it, and leaves out groups that get none. */
function shared<Group extends { readonly paths: readonly Path[] }>(paths: readonly Path[], groups: readonly Group[]) {
  let rest = paths;
  return groups.flatMap((group): Group[] => {
    if (rest.length === 0) return [];
    const touches = touching(group.paths);
    const own = rest.filter(touches);
    rest = rest.filter((path) => !touches(path));
    return own.length === 0 ? [] : [{ ...group, paths: own }];
  });
}

/** Leaves out empty lists: most documents have nothing else. */
function compact({ conflicts, unseen, edits, ...rest }: Known): Known {
  return {
    ...rest,
    ...(conflicts?.length && { conflicts }),
    ...(unseen?.length && { unseen }),
    ...(edits?.length && { edits }),
  };
}

/** Forgets the edits that leave no difference. */
function pruned(fields: State, known: Known): Local {
  const edits = known.edits === undefined || fields === null ? [] : shared(editedPaths({ fields, known }), known.edits);
  return { fields, known: compact({ ...known, edits }) };
}

export function withEdit(known: Known, edit: Edit): Known {
  if (edit.paths.length === 0) return known;
  const touches = touching(edit.paths);
  const joined = [...(known.edits ?? []).filter(({ paths }) => paths.some(touches)), edit];
  const paths = distinct(joined.flatMap((one) => one.paths));
  const settles = [...new Set(joined.flatMap((one) => one.settles))];
  const others = (known.edits ?? []).filter((one) => !joined.includes(one));
  return { ...known, edits: [...others, { ...edit, paths, settles }] };
}

/** The list of conflicts has shown the user all values of this place, also those under an unsent edit. */
export function withSettlement(known: Known, keypath: string, at: number, moment?: EditMoment): Known {
  const path = keysOf(keypath);
  const isListed = known.conflicts?.some((conflict) => conflict.path === keypath) ?? false;
  const unseen = (known.unseen ?? []).flatMap(({ paths, since }) => {
    const others = paths.filter((other) => !(isListed && deepEqual(other, path)));
    return others.length === 0 ? [] : [{ paths: others, since }];
  });
  return withEdit(compact({ ...known, unseen }), { paths: [path], at, moment, settles: [keypath] });
}

/** For the edits of a former release, under which it may have stored newer values. */
export function withUnknownBasis(local: Local): Local {
  if (local.known === undefined || !isEdited(local)) return local;
  const paths = local.fault === undefined ? editedPaths(local) : [whole];
  return { ...local, known: { ...local.known, unseen: [{ paths, since: null }] } };
}

/** An edited document that is gone stays until the server has judged the edit. So does one that cannot be merged. */
export const isKept = (local: Local, { fields }: Arrival): boolean =>
  local.fault !== undefined || (fields === null && local.known !== undefined && isEdited(local));

/** Stores a state of the server under the unsent edits. */
export function withArrival(local: Local, arrival: Arrival, standing: Standing, isCounter: IsCounter): Local {
  const { known } = local;
  const bases = basesOf(known, standing);
  if (isKept(local, arrival)) {
    const isNoted = known?.unseen?.some(({ paths }) => paths.some((path) => path.length === 0));
    return known === undefined || isNoted ? local : { ...local, known: { ...known, unseen: bases } };
  }
  const { fields: newest, conflicts, token } = arrival;
  const isSame = deepEqual([known?.fields ?? null, known?.conflicts ?? []], [newest, conflicts]);
  if (isSame && known?.unseen === undefined && !isEdited(local)) return local;
  const joined = merged(local.fields, known?.fields ?? null, newest, isCounter);
  if (newest === null) return { fields: joined, known: undefined };
  // A settlement that keeps the shown value is an edit without a difference.
  const settled = settlesOf(known).map(keysOf);
  const fields =
    joined && local.fields && settled.length > 0 ? changedIn(joined, local.fields, touching(settled)) : joined;
  const unseen = shared(editedPaths(local), bases);
  return pruned(fields, { fields: newest, token, round: standing.round, conflicts, unseen, edits: known?.edits ?? [] });
}

/** The server has answered a part: later edits are differences from it. Doing this twice changes nothing. */
export function withAnswer({ fields, known }: Local, part: Pick<Part, 'fields' | 'settles'>, round: string): Local {
  if (part.fields === null) return { fields, known: undefined };
  const isOpen = (keypath: string) => !part.settles.includes(keypath);
  return pruned(fields, {
    ...(known ?? { token: nothingSeen, round }),
    fields: part.fields,
    conflicts: known?.conflicts?.filter(({ path }) => isOpen(path)) ?? [],
    edits: known?.edits?.map((edit) => ({ ...edit, settles: edit.settles.filter(isOpen) })) ?? [],
  });
}

/** All unsent edits of a document as one. @param at the time of the last */
export function allEdits(local: Local, standing: Standing, at: number): Part {
  const [oldest] = shared(editedPaths(local), basesOf(local.known, standing));
  const basedOn = oldest === undefined ? nothingSeen : oldest.since;
  const last = local.known?.edits?.at(-1);
  const moment = last && at - last.at <= atOnce ? last.moment : undefined;
  return { fields: local.fields, settles: settlesOf(local.known), basedOn, at, moment, isAll: true };
}

/** The oldest unsent edits of a document that can share a request. @param at the time of the last edit */
export function firstEdits(local: Local, standing: Standing, at: number): Part {
  const { fields, known } = local;
  const paths = editedPaths(local);
  const edits = shared(paths, known?.edits ?? []);
  const [first] = edits;
  // Migrations, and edits before the replication was started, leave no record.
  const areRecorded = edits.reduce((count, edit) => count + edit.paths.length, 0) === paths.length;
  if (fields === null || known === undefined || first === undefined || !areRecorded)
    return allEdits(local, standing, at);
  const bases = basesOf(known, standing);
  const basisOf = (edit: Edit) => shared(edit.paths, bases)[0]?.since ?? null;
  const basedOn = basisOf(first);
  const end = edits.findIndex((edit) => !areAtOnce(edit, first) || basisOf(edit) !== basedOn);
  const chosen = end < 0 ? edits : edits.slice(0, end);
  return {
    fields: end < 0 ? fields : changedIn(known.fields, fields, touching(chosen.flatMap((edit) => edit.paths))),
    settles: chosen.flatMap(({ settles }) => settles),
    basedOn,
    at: first.at,
    moment: first.moment,
    isAll: end < 0,
  };
}
