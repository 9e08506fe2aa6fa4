/** The clinic's rules, by access.md. Members read and write all of their ward, and everybody the topics. */
import { collectionOf, type Field, idOf, type Journal, type Name } from './journal.ts';
import type { State } from './state.ts';
import { all, any, maybe, sureIf, type Truth, truthOf, whichever, yes } from './truth.ts';

export const admin = 'admin';

/** Whether the user's latest token has the role `billing`. At first, only ann's has. */
export function isAccountant({ roleChanges }: Journal, user: string, at = Number.POSITIVE_INFINITY): boolean {
  const changes = roleChanges.filter((change) => change.user === user && change.at <= at);
  return (user === 'ann') === (changes.length % 2 === 0);
}

/** clients/reference.md: after a change of the token, "a mounted query changes over within a second". */
const changeOverMilliseconds = 3_000;

/** A watch shows the rows of a former token until it has synced, as a later write of somebody else proves. */
function tokenTimeOf({ past, moment }: State, user: string): number {
  if (moment.isSettled) return moment.at;
  const shown = past.journal.writes.filter(({ number, device }) => device !== user && moment.receipts.has(number));
  return moment.askedAt ?? Math.max(...shown.map(({ at }) => at)) - changeOverMilliseconds;
}

function readsFees(state: State, user: string): Truth {
  const { journal } = state.past;
  const { at } = state.moment;
  const last = journal.roleChanges.findLast((change) => change.user === user && change.at <= at);
  return last && last.at >= tokenTimeOf(state, user) ? maybe : truthOf(isAccountant(journal, user, at));
}

export const postOf = (ward: Name, user: string): Name => `posts/${idOf(ward)}-${user}`;
export const isPublic = (document: Name): boolean => ['topics', 'replies'].includes(collectionOf(document));

/** "Rules after a merge": rules deny what they cannot be sure about, as in a remnant or after two creations. */
function isSound({ past, moment }: State, document: Name): Truth {
  const acts = past.actsOn(document);
  const ends = past.endsOf(document, moment.at);
  const crossesEnd = ends.some((end) =>
    acts.some(({ write }) => write !== end.write && past.saw(end.write, write) !== yes),
  );
  const creators = new Set(acts.map(({ write }) => write).filter(({ form }) => form === 'upsert'));
  const firsts = [...creators].filter((write) => [...creators].every((other) => past.saw(write, other) !== yes));
  return sureIf(!crossesEnd && firsts.length === 1);
}

/** Rows come and go only once the server has confirmed a change of rights. */
const isChanging = (state: State, document: Name): boolean =>
  state.past
    .lineOf(document)
    .flatMap((name) => state.past.actsOn(name))
    .some((act) => state.mayBeUnsent(act) && (!act.field || act.field === 'parent' || act.field === 'role'));

export function isMember(state: State, user: string, ward: Name, role?: string): Truth {
  const post = postOf(ward, user);
  if (isChanging(state, post)) return maybe;
  const roles = state.possibleValues(post, 'role').map((value) => truthOf(value === role));
  const hasRole = role === undefined ? yes : all(state.has(post, 'role', role), whichever(...roles));
  const wardExists = any(...state.past.factsOf(ward).map((fact) => state.holds(fact)));
  return all(state.has(post, 'parent', ward), hasRole, wardExists, isSound(state, post), isSound(state, ward));
}

function isInWardOf(state: State, user: string, document: Name, role?: string): Truth {
  if (collectionOf(document) === 'wards') return isMember(state, user, document, role);
  if (isChanging(state, document)) return maybe;
  const parents = state.possibleValues(document, 'parent');
  const hasParent = any(...parents.map((parent) => state.has(document, 'parent', parent)));
  const byParent = parents.map((parent) => isInWardOf(state, user, parent, role));
  return all(hasParent, whichever(...byParent), isSound(state, document));
}

export function mayRead(state: State, user: string, document: Name, field?: Field): Truth {
  if (user === admin || isPublic(document)) return yes;
  const isInWard = isInWardOf(state, user, document, field === 'diagnosis' ? 'DOCTOR' : undefined);
  return all(isInWard, field === 'fee' ? readsFees(state, user) : yes);
}
