/**
 * What a user's rights rest on, as hashes. A hash leaves the list when the user's claims or the rules change, when
 * the user loses a membership, and with each erasure. A device watches the list, and then drops its stored values.
 */
import {
  conditionsOf,
  isJoin,
  isPlain,
  type Join,
  joinedIds,
  joinsOf,
  type RuleFilter,
} from '../../access/rule-filter.ts';
import { sightRules } from '../../access/sight.ts';
import { shortHash, textOf } from '../../access/text.ts';
import { serverValueLimits } from '../../common/limits/server-values.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { erasuresCollection, hubTombstonesCollection, tombstonesCollection } from '../../replica/erasure/tombstones.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { Context } from '../context.ts';

/** The documents behind a rule's reference that are about one user. */
interface Memberships {
  readonly join: Join;
  readonly filter: Filter;
}

/** 36 bits. The whole list travels at each connection. */
const hashCharacters = 6;

export const grants = (_: unknown, __: unknown, context: Context) => context.turns.run(grantsOf(context));

function* grantsOf(context: Context): Steps<readonly string[]> {
  const { principal, replica } = context;
  const { reader } = context.asAdmin();
  const erasures: number[] = [];
  for (const collection of [erasuresCollection, tombstonesCollection, hubTombstonesCollection])
    erasures.push(yield* reader.count(collection));
  const texts = [textOf([replica.rights.key, principal.roles, erasures])];
  for (const [name, { join, filter }] of membershipsOf(context)) {
    const page = yield* reader.page({
      collection: join.collection,
      filter,
      order: [],
      first: serverValueLimits.grants,
    });
    // Under `none`, a new document takes rights away, and the user must not learn what it refers to.
    const isCounted = (join.kind === 'some' && join.countsDoubtful) || (yield* page.hasNextPage());
    const parts = isCounted ? [yield* page.totalCount()] : page.documents.flatMap((one) => joinedIds(join, one));
    for (const part of parts) texts.push(name + part);
  }
  return [...new Set(texts)].map((text) => shortHash(text).slice(0, hashCharacters));
}

/** By a hash, as the rules of many collections lead to the same memberships. */
function membershipsOf({ principal, replica: { rights } }: Context): ReadonlyMap<string, Memberships> {
  const found = new Map<string, Memberships>();
  const namesUser = (filter: Filter) => textOf(filter).includes(JSON.stringify(principal.subject ?? ''));
  const add = (join: Join) => {
    const isMembership = join.kind === 'some' && isPlain(join.filter);
    for (const filter of plainPartsOf(join.filter))
      if (isMembership || namesUser(filter))
        found.set(shortHash(textOf({ ...join, path: [], filter })), { join, filter });
    joinsOf(join.filter).forEach(add);
  };
  for (const collection of rights.defined) joinsOf(conditionsOf(sightRules(rights, collection))).forEach(add);
  return found;
}

/** The largest parts of a rule that follow no reference. */
function plainPartsOf(rule: RuleFilter): readonly Filter[] {
  if (isJoin(rule)) return [];
  const parts = 'filters' in rule ? rule.filters : 'filter' in rule ? [rule.filter] : [];
  return isPlain(rule) ? [rule] : parts.flatMap(plainPartsOf);
}
