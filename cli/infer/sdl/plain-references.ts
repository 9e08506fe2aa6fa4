/** Guesses how the fields between stored types pair up, and which side of each pair stores the id. */
import { idField, idsField, singularField } from '../../../definitions/names.ts';
import { looseName, withoutId } from '../../client/fields.ts';
import { isReserved, pluralOf } from '../names.ts';
import { fieldsOf, type SchemaField, type SchemaType } from './schema.ts';
import type { Context } from './shapes.ts';
import { rowsOf } from './stored-types.ts';

export type Link =
  | { readonly kind: 'one' | 'many'; readonly name: string; readonly to: SchemaType; readonly reverse?: string }
  | { readonly kind: 'reverse'; readonly to: SchemaType };

/** A field that leads to a stored type. */
interface End {
  readonly owner: SchemaType;
  readonly field: SchemaField;
  /** The field's name, or `post` for `postId`. */
  readonly name: string;
  readonly to: SchemaType;
  readonly isList: boolean;
}

/** Lists that users choose, which the author of a row does not decide. */
const chosenList = /favou?rite|like|follow|bookmark|saved|star|watch|friend|related|similar|recommend|pinned/i;
const ownerName = /^(?:author|owner|creator|(?:created|posted)By|parent)$/i;

/** Decides for each field between two stored types whether it stores the reference, or shows its reverse. */
export function linksOf(context: Context): ReadonlyMap<SchemaField, Link> {
  const links = new Map<SchemaField, Link>();
  const ends = endsOf(context);
  const between = byTypes(ends);
  const opposites = (end: End) =>
    (between.get(`${end.to.name} ${end.owner.name}`) ?? []).filter((one) => one !== end && !links.has(one.field));

  function pair(reverse: End, stored: End): void {
    links.set(reverse.field, { kind: 'reverse', to: reverse.to });
    links.set(stored.field, { ...storing(stored), reverse: reverse.name });
  }

  function pairIfUnrivalled(list: End, fits: (list: End, back: End, others: readonly End[]) => boolean): void {
    if (links.has(list.field)) return;
    const others = opposites(list);
    const [back, rival] = others.filter((other) => fits(list, other, others));
    if (back === undefined || rival !== undefined) return;
    pair(list, back);
    if (fits === isUsualPair) return;
    const guess = `${list.owner.name}.${list.name} is taken for the reverse of ${back.owner.name}.${back.name}.`;
    context.report.hints.add(list.field.node, guess);
  }

  const lists = ends.filter(({ isList, name }) => isList && !isReserved(name, true));
  // The surest pairs choose first.
  for (const fits of [sharesStem, isUsualPair, isOnlyPair, isManyToMany])
    for (const list of lists) pairIfUnrivalled(list, fits);
  for (const end of ends) {
    if (links.has(end.field)) continue;
    const keeper = opposites(end).find((other) => keepsIdOfPair(other, end));
    if (keeper === undefined) links.set(end.field, storing(end));
    else pair(end, keeper);
  }
  return links;
}

/** Groups the ends by the names of their owner and their target. */
function byTypes(ends: readonly End[]): ReadonlyMap<string, readonly End[]> {
  return Map.groupBy(ends, ({ owner, to }) => `${owner.name} ${to.name}`);
}

const storing = ({ isList, name, to }: End) => ({ kind: isList ? 'many' : 'one', name, to }) as const;

function endsOf({ schema, collections }: Context): readonly End[] {
  const byLooseName = new Map([...collections.keys()].map((type) => [looseName(type.name), type]));
  return [...collections.keys()].flatMap((owner) =>
    fieldsOf(owner).flatMap((field): End | [] => {
      const rows = rowsOf(schema, field);
      const to = schema.types.get(rows.type);
      const isList = rows.isPaged || field.lists > 0;
      if (to !== undefined && collections.has(to)) {
        const isComputed = field.lists > 1 || (!isList && field.parameters.length > 0);
        return isComputed ? [] : { owner, field, name: field.name, to, isList };
      }
      return isList ? [] : (endOfIdField(owner, field, byLooseName) ?? []);
    }),
  );
}

/** Takes a field such as `postId: ID` for the reference `post`, unless its type declares that too. */
function endOfIdField(
  owner: End['owner'],
  field: SchemaField,
  byLooseName: ReadonlyMap<string, End['to']>,
): End | undefined {
  const name = withoutId(field.name);
  if (name === undefined || owner.fields.has(name)) return undefined;
  // An `Int` is the target's number, and not its `_id`.
  if (field.type !== 'ID' && field.type !== 'String') return undefined;
  if (field.name !== idField(name) || isReserved(name, true)) return undefined;
  const to = byLooseName.get(looseName(name));
  return to === undefined || to === owner ? undefined : { owner, field, name, to, isList: false };
}

const isNamedAfterTarget = ({ name, to, isList }: End): boolean =>
  looseName(name) === looseName(isList ? pluralOf(to.name) : singularField(to.name));

/** `assignedIssues` and `assignee`, `sentMessages` and `sender`. */
function sharesStem(list: End, back: End): boolean {
  if (back.isList || isNamedAfterTarget(list) || isNamedAfterTarget(back)) return false;
  return list.name.slice(0, 3) === back.name.slice(0, 3);
}

/** `posts` and `author`, `comments` and `post`, `children` and `parent`. */
function isUsualPair(list: End, back: End): boolean {
  const isUsualList = isNamedAfterTarget(list) || /^(?:children|replies)$/.test(list.name);
  return isUsualList && !back.isList && (isNamedAfterTarget(back) || ownerName.test(back.name));
}

const isOnlyPair = (list: End, back: End): boolean => !back.isList && !chosenList.test(list.name);

function isManyToMany(list: End, back: End, others: readonly End[]): boolean {
  if (!back.isList || others.some((other) => other !== back && other.isList)) return false;
  if (list.owner.fields.has(idsField(list.name))) return false;
  // A set suits the side with few members, and an API pages the other side.
  return list.field.parameters.length >= back.field.parameters.length;
}

/** Of `User.profile` and `Profile.user`, the side that cannot be without the other stores the id. */
function keepsIdOfPair(one: End, other: End): boolean {
  if (one.isList || other.isList) return false;
  if (other.name !== other.field.name || isReserved(other.name, true)) return false;
  if (!isNamedAfterTarget(one) || !isNamedAfterTarget(other)) return false;
  return one.field.isNonNull || !other.field.isNonNull;
}
