/** Which documents a spoke has, of those that a principal may see at the hub. */
import type { Rights } from '../../access/rights.ts';
import type { RuleFilter } from '../../access/rule-filter.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { implies } from '../../replica/query/filters/implication.ts';
import type { Replica } from '../../replica/replica.ts';
import type { HeldPart } from '../../resolvers/sync/held-part.ts';

const everything: Filter = { kind: 'and', filters: [] };
const noDocument: Filter = { kind: 'or', filters: [] };

/**
 * Keeps the comparisons of a rule, which a proof can use.
 * @param isWider whether the result may match more than the rule, or else less
 */
export function comparisonsOf(rule: RuleFilter | Filter | undefined, isWider = true): Filter {
  if (rule === undefined) return everything;
  switch (rule.kind) {
    case 'and':
    case 'or':
      return { kind: rule.kind, filters: rule.filters.map((part) => comparisonsOf(part, isWider)) };
    case 'not':
      return { kind: 'not', filter: comparisonsOf(rule.filter, !isWider) };
    case 'certain':
      return comparisonsOf(rule.filter, isWider);
    case 'is':
    case 'some':
    case 'masked':
    case 'complete':
      return isWider ? everything : noDocument;
    default:
      return rule;
  }
}

export const noKnowledge = { hasAll: () => false, passes: () => undefined };

export const seesNothing = (rights: Rights, collection: string): boolean =>
  implies(comparisonsOf(rights.visible(collection)), [], noKnowledge);

/**
 * All sites have the same definitions, which do not say where an unshared collection is used. So it counts as the
 * spoke's own once it has a document there, and otherwise as the hub's.
 */
export function heldPartOf(replica: Replica, rights: Rights, collection: string): HeldPart {
  if (!replica.hub.shares(collection)) return replica.watches.reader.count(collection) > 0 ? 'local' : 'none';
  const filter = replica.hub.filterOf(collection);
  if (filter === undefined) return 'all';
  const held = comparisonsOf(filter, false);
  return implies(comparisonsOf(rights.visible(collection)), [held], noKnowledge) ? 'all' : held;
}
