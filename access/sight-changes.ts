/**
 * L73. A rule that follows references shows and hides documents that do not change themselves. These are found from the
 *      changed documents behind the references, so the cost is that of what comes into sight or leaves it.
 */
import { PayloadTooLargeError } from '../common/errors.ts';
import { limits } from '../common/limits.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { unsettledPath } from '../replica/query/filters/merge-paths.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { costOfMatching, matching } from '../replica/query/indexes/query-plan.ts';
import type { DocumentChange, Watched } from '../replica/query/live/result-change.ts';
import type { Touched, Watch, Watcher } from '../replica/query/live/watches.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import { isPlain, type RuleFilter } from './rule-filter.ts';
import { compileRule, type RulePredicate } from './verdicts.ts';

/** A reference that a rule follows. It watches the documents for which the rule's condition behind it may hold. */
export interface Link extends Watch {
  readonly path: Path;
  readonly holds: RulePredicate;
  /** The references that this condition follows in turn. */
  readonly links: readonly Link[];
}

export function linksOf(rule: RuleFilter | undefined, watcher: Watcher): readonly Link[] {
  if (rule === undefined) return [];
  if (rule.kind === 'not' || rule.kind === 'certain') return linksOf(rule.filter, watcher);
  if ('filters' in rule) return rule.filters.flatMap((member) => linksOf(member, watcher));
  if (rule.kind !== 'is') return [];
  const { path, collection, filter: condition } = rule;
  const filter = isPlain(condition) ? condition : undefined;
  return [{ collection, filter, watcher, path, holds: compileRule(condition), links: linksOf(condition, watcher) }];
}

/** With the links behind them. */
export const allLinks = (links: readonly Link[]): readonly Link[] =>
  links.flatMap((link) => [link, ...allLinks(link.links)]);

/**
 * The documents of a collection that the rule may judge otherwise because of a change behind its links.
 * @param referring what `referringToTurned` has returned
 * @param wanted documents that match none of these filters may be left out
 * @throws {PayloadTooLargeError} they cannot be found in one turn
 */
export function changesOfSight(
  collection: string,
  referring: Filter,
  wanted: Iterable<Watched>,
  { before, after: reader }: Touched,
): readonly DocumentChange[] {
  const filters = cheaperOf(reader, collection, referring, wanted);
  return search(reader, collection, filters).map((after) => {
    return { collection, id: after.id, before: before.get(collection, after.id), after, evicted: false };
  });
}

/** Matches the documents that refer to one for which a link's condition turned; undefined if there is none. */
export function referringToTurned(links: readonly Link[], touched: Touched): Filter | undefined {
  const filters = links.flatMap((link): readonly Filter[] => {
    const values = turnedIds(link, touched);
    return values.length === 0 ? [] : [{ kind: 'in', path: link.path, values }];
  });
  // R2. An index has a document with two creators only under the reference of one.
  const unsettled: Filter = { kind: 'eq', path: unsettledPath, value: true };
  return filters.length === 0 ? undefined : { kind: 'or', filters: [...filters, unsettled] };
}

function turnedIds(link: Link, touched: Touched): readonly string[] {
  const { collection, holds } = link;
  const { changes, before, after } = touched;
  const referring = referringToTurned(link.links, touched);
  const candidates = [...(changes.get(link) ?? []), ...(referring ? search(after, collection, [referring]) : [])];
  const holdsIn = (version: Touched['before'], id: string) => {
    const document = version.get(collection, id);
    return document !== undefined && holds(document, version);
  };
  return [...new Set(candidates.map(({ id }) => id))].filter((id) => holdsIn(before, id) !== holdsIn(after, id));
}

type Filters = readonly (Filter | undefined)[];

function cheaperOf(reader: DocumentReader, collection: string, one: Filter, others: Iterable<Watched>): Filters {
  let left = costOfMatching(reader, collection, one).documents;
  const filters: (Filter | undefined)[] = [];
  for (const { filter } of others) {
    left -= Math.max(1, costOfMatching(reader, collection, filter).documents);
    if (left <= 0) return [one];
    filters.push(filter);
  }
  return filters;
}

function search(reader: DocumentReader, collection: string, filters: Filters): readonly StoredDocument[] {
  let cost = 0;
  for (const filter of filters) cost += costOfMatching(reader, collection, filter).documents;
  if (cost > limits.liveDocuments) {
    const what = `what a live query reads in ${collection} after a change of what its reader may see`;
    const remedy = 'subscribe again, and give the reference that the rule follows `index: true` if it has none';
    throw new PayloadTooLargeError(what, undefined, limits.liveDocuments, remedy, 'documents');
  }
  return filters.flatMap((filter) => [...matching(reader, collection, filter)].flat());
}
