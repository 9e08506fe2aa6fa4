/** Questions to readers, whose answers must not depend on indexes. */
import { expect } from 'vitest';
import type { GroupingDefinition } from '../../../replica/query/aggregates/grouping.ts';
import type { DocumentReader } from '../../../replica/query/indexes/document-reader.ts';
import type { LiveQueryDefinition } from '../../../replica/query/live/result-change.ts';
import { cursorOf } from '../../../replica/query/pages/cursor.ts';
import { pageOf } from './at-once.ts';
import { freshly } from './queries.ts';
import { idsOf, withoutIndexes } from './store.ts';

/** A query for readers, with a page somewhere in its result, and groups of all of it. */
export interface Question {
  readonly grouping: GroupingDefinition;
  readonly definition: LiveQueryDefinition;
  readonly size: number;
  readonly after: number;
  readonly isBackwards: boolean;
}

/** Checks that a reader gives the same answers with its indexes as by a full scan. */
export function checkAnswers(reader: DocumentReader, { definition, size, after, isBackwards }: Question): void {
  const { collection, filter, order } = definition;
  const all = freshly([...reader.all(collection)], undefined, order);
  const document = all[after];
  const cursor = document && cursorOf(document, order);
  const cut = isBackwards ? { last: size, before: cursor } : { first: size, after: cursor };
  const [answer, wanted] = [reader, withoutIndexes(reader)].map((asked) => {
    const page = pageOf(asked, { collection, filter, order, ...cut });
    return { ...page, documents: idsOf(page.documents) };
  });
  const total = freshly(all, filter, []).length;
  if (
    JSON.stringify(answer) === JSON.stringify(wanted) &&
    answer?.totalCount === total &&
    reader.count(collection) === all.length
  )
    return;
  expect(answer).toEqual(wanted);
  expect([answer?.totalCount, reader.count(collection)]).toEqual([total, all.length]);
}
