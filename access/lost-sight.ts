/**
 * Tells from the changes since a version whether a principal still sees all that they saw in it.
 * Former documents are judged by today's references. That is exact unless a change has altered the ids for which a join
 * holds, and such a change counts as a loss by itself.
 */

import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { DocumentChange } from '../replica/query/live/result-change.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isSystemCollection } from '../replica/values/collections.ts';
import { nothing } from './judgement.ts';
import type { Rights } from './rights.ts';
import { type Join, joinedIds, joinsOf, masksOfRules, type RuleFilter } from './rule-filter.ts';
import { textOf } from './text.ts';
import { nameOf, Verdicts } from './verdicts.ts';

/** Undefined if the changes are unknown. */
type ChangesIn = (collection: string) => readonly DocumentChange[] | undefined;

/** True in doubt. */
export function mayHaveLostSight(rights: Rights, reader: DocumentReader, changesIn: ChangesIn): boolean {
  if (rights.isUnlimited) return false;
  const verdicts = new Verdicts(reader);
  const checkedJoins = new Set<string>();
  const matches = (rule: RuleFilter, document: StoredDocument | undefined): document is StoredDocument =>
    document !== undefined && verdicts.allows(rule, document);
  const anyChange = (collection: string, test: (change: DocumentChange) => boolean): boolean =>
    changesIn(collection)?.some(test) ?? true;

  function isAltered(join: Join): boolean {
    if (checkedJoins.has(nameOf(join))) return false;
    checkedJoins.add(nameOf(join));
    if (joinsOf(join.filter).some(isAltered)) return true;
    const idsBy = (document: StoredDocument | undefined) =>
      textOf(matches(join.filter, document) ? joinedIds(join, document) : []);
    return anyChange(join.collection, ({ before, after }) => idsBy(before) !== idsBy(after));
  }

  function isLostIn(collection: string): boolean {
    const visible = rights.visible(collection);
    const rules = masksOfRules(rights.masks(collection)).map(({ filter }) => filter);
    if (visible !== undefined) rules.push(visible);
    if (rules.length === 0 || visible === nothing) return false;
    if (rules.flatMap(joinsOf).some(isAltered)) return true;
    return anyChange(collection, ({ before, after }) =>
      rules.some((rule) => matches(rule, before) && !matches(rule, after)),
    );
  }

  const collections = new Set([...rights.defined, ...reader.collections()]);
  return [...collections].some((name) => !isSystemCollection(name) && isLostIn(name));
}
