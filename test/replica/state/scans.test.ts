/** Scans of two replicas, whose documents move through staging, the journal and the prefix into the table. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { documentValue } from '../../../replica/crdt/document.ts';
import { fieldReader } from '../../../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../../../replica/query/filters/filter.ts';
import { conflictsPath, unsettledPath } from '../../../replica/query/filters/merge-paths.ts';
import { selectionOf } from '../../../replica/query/filters/selection.ts';
import type { DocumentReader } from '../../../replica/query/indexes/document-reader.ts';
import { scanned, selected } from '../../../replica/query/indexes/scan.ts';
import type { StoredDocument } from '../../../replica/query/stored-document.ts';
import { PrivateView } from '../../../replica/transactions/private-view.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { scaled } from '../../seed.ts';
import { filters } from '../query/queries.ts';
import { Site, SiteReplica, type SiteStep, settleAll } from '../query/site.ts';
import { documentFields, paths } from '../query/store.ts';

const ids = ['d0', 'd1', 'd2', 'd3', 'd4', '\uffee', '\u{1f600}'];
/** So that a range has two documents. */
const padding = 'x'.repeat(25_000);

const writes = fc.record({
  kind: fc.constantFrom('upsert', 'upsert', 'count', 'remove', 'evict'),
  id: fc.constantFrom(...ids),
  fields: documentFields,
});
type Write = typeof writes extends fc.Arbitrary<infer One> ? One : never;

function write(view: PrivateView, { kind, id, fields }: Write): void {
  if (kind === 'upsert') view.upsert('things', id, { padding, ...fields }, 'MERGE', () => false);
  else if (kind !== 'count') view[kind]('things', id);
  else if (view.get('things', id))
    view.update('things', id, [{ kind: 'increment', path: ['counted'], by: 1 }], () => false);
}

const siteSteps = fc.oneof<fc.Arbitrary<SiteStep>[]>(
  fc.record({ kind: fc.constantFrom('send', 'send', 'cutOff', 'reach', 'refuse', 'load') }),
  fc.record({ kind: fc.constant('follow'), entries: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ kind: fc.constant('keep'), isWritten: fc.boolean() }),
);

const questions = fc.record({
  kind: fc.constant('scan' as const),
  through: fc.constantFrom('view', 'transaction'),
  drafts: fc.array(writes, { maxLength: 2 }),
  filter: fc.oneof<fc.Arbitrary<Filter | undefined>[]>(
    filters,
    filters.map((filter) => ({ kind: 'certain', filter })),
    fc.record({ kind: fc.constant('eq'), path: fc.constantFrom(conflictsPath, unsettledPath), value: fc.boolean() }),
    fc.constant(undefined),
  ),
  paths: fc.option(fc.array(paths, { maxLength: 2 }), { nil: undefined }),
});
type Question = typeof questions extends fc.Arbitrary<infer One> ? One : never;

const shownBy = (read: readonly Path[] | undefined) => (document: StoredDocument) =>
  [document.id, read?.map((path) => fieldReader(path)(document)) ?? documentValue(document.state)] as const;

function readerFor({ state }: SiteReplica, { through, drafts }: Question): DocumentReader {
  if (through === 'view') return state.durableViews.open('');
  const view = new PrivateView(state.staging.views.open(''), { origin: 'z.zzzzzzzz', number: 1, time: 2 ** 40 });
  for (const [place, draft] of drafts.entries()) if (place === 0 || draft.id !== drafts[0]?.id) write(view, draft);
  return view;
}

/** Pauses after each batch, and compares at its end with the decoded documents of its beginning. */
function* checkedScan(reader: DocumentReader, { filter, paths: read }: Question): Generator<void> {
  const documents = ids.flatMap((id) => reader.get('things', id) ?? []);
  const expected = new Map(documents.filter(compileFilter(filter)).map(shownBy(read)));
  const selection = selectionOf(filter, read);
  const found: StoredDocument[] = [];
  for (const matches of scanned(reader, 'things', selection)) {
    found.push(...matches);
    yield;
  }
  expect(found).toHaveLength(expected.size);
  expect(new Map(found.map(shownBy(read)))).toEqual(expected);
  expect(new Map(ids.flatMap((id) => selected(reader, 'things', id, selection) ?? []).map(shownBy(read)))).toEqual(
    expected,
  );
}

describe('a scan', () => {
  it('takes short steps through many documents of any layer, and finds each once', () => {
    const site = new Site();
    const replica = new SiteReplica(site, 'a.aaaaaaaa', { recentDocumentBytes: 0, indexes: [] });
    const all = Array.from({ length: 2_400 }, (_, number) => `d${number}`);
    const writeTo = (some: readonly string[]) =>
      replica.write((view) => {
        for (const id of some) view.upsert('things', id, { a: 1 }, 'MERGE', () => false);
      });
    const part = (rest: number) => all.filter((_, number) => number % 4 === rest);
    // In the table, given to it, changed since, and pending.
    for (const [rest, keeps] of [2, 1, 0].entries()) {
      writeTo(part(rest));
      settleAll(site, [replica]);
      for (let left = keeps; left > 0; left -= 1) replica.step({ kind: 'keep', isWritten: true });
    }
    writeTo(part(3));
    using view = replica.state.staging.views.open('');
    writeTo([...all.slice(0, 600), 'new']);

    const batches = [...view.scan('things', selectionOf(undefined, []))];

    expect(
      batches
        .flat()
        .map(({ id }) => id)
        .sort(),
    ).toEqual(all.sort());
    expect(Math.max(...batches.map(({ length }) => length))).toBeLessThanOrEqual(1_024);
  });

  it('finds what the decoded documents of its version match, whatever is written and merged while it pauses', async () => {
    const steps = fc.array(fc.tuple(fc.boolean(), fc.oneof(writes, siteSteps, questions)), { minLength: 20 });
    const first = fc.array(fc.tuple(fc.boolean(), writes), { minLength: 10 });
    await fc.assert(
      fc.property(first, steps, fc.constantFrom(0, 100_000), (first, steps, recentDocumentBytes) => {
        const site = new Site();
        const open = (origin: string) => new SiteReplica(site, origin, { recentDocumentBytes, indexes: [] });
        const [a, b] = [open('a.aaaaaaaa'), open('b.bbbbbbbb')];
        // Twice without seeing each other, which leaves two creators, conflicts and remnants in the tables.
        for (const round of [
          first.filter(([, { kind }]) => kind === 'upsert'),
          first.map(([isA, one]) => [!isA, one] as const),
        ]) {
          for (const [isA, one] of round) (isA ? a : b).write((view) => write(view, one));
          settleAll(site, [a, b]);
        }
        for (const replica of [a, a, b, b]) replica.step({ kind: 'keep', isWritten: true });

        const scans: Generator<void>[] = [];
        for (const [isA, step] of steps) {
          const replica = isA ? a : b;
          if (step.kind === 'scan') scans.push(checkedScan(readerFor(replica, step), step));
          else if ('id' in step) replica.write((view) => write(view, step));
          else replica.step(step);
          for (const scan of scans) scan.next();
        }
        for (const scan of scans) Array.from(scan);
      }),
      { numRuns: scaled(40) },
    );
  });
});
