/** The guards that keep the reads of a mutation true at its commit. Each is left out in one place. */
import { inFile, type Mutation } from './mutation.ts';

export const ofChecks: readonly Mutation[] = [
  ...inFile('replica/transactions/check-conditions.ts', [
    {
      rule: 'C60',
      what: 'a query gets no condition',
      find: 'for (const query of reads.queries) maker.addQuery(query, reads.keys);',
      replacement: '',
    },
    {
      rule: 'C60',
      what: 'a document that was read by id gets no condition',
      find: 'maker.addDocuments(collection, reads, written.get(collection) ?? []);',
      replacement: '',
    },
    {
      rule: 'C60',
      what: "a condition lacks its writer's implied values",
      find: 'impliedFor(filter, collection, durable.implied)',
      replacement: '[]',
    },
    {
      rule: 'C60',
      what: 'a search among many documents misses a removed match',
      find: 'this.conditions.push(count, {',
      replacement: 'this.conditions.push({',
    },
    {
      rule: 'C60',
      what: 'a search among many documents misses an undecided write',
      find: 'this.hasMissed ||= counting.moved(',
      replacement: 'this.hasMissed &&= counting.moved(',
    },
  ]),
  ...inFile('replica/state/prefix/judging.ts', [
    {
      rule: 'C60',
      what: 'a search among many documents misses an unseen write',
      find: '&& !writer.covers(dot))',
      replacement: '&& false)',
    },
    {
      rule: 'C60',
      what: 'a verdict misses the earlier transactions of its entry',
      find: 'of this.states.ofCollection(collection))',
      replacement: 'of [])',
    },
    {
      rule: 'C11',
      what: "a verdict after a rollback starts from the lost history's summary",
      find: 'marks.at(position)?.startsWith(mark) ?',
      replacement: 'true ?',
    },
    {
      rule: 'C60',
      what: "a replica without the recent changes trusts the writer's summary",
      find: 'formers ? condition.logged : yield* summaries.in(documents)',
      replacement: 'condition.logged',
    },
    {
      rule: 'C5',
      what: "a loader tests a query against a snapshot's newer documents",
      find: 'return contained.coversAny(position)',
      replacement: 'return false',
    },
  ]),
  ...inFile('replica/query/filters/logged-filter.ts', [
    {
      rule: 'C60',
      what: 'a test that cannot be logged matches nothing',
      find: 'approximated(filter, always, loggedFilterDepth)',
      replacement: 'approximated(filter, never, loggedFilterDepth)',
    },
    {
      rule: 'C60',
      what: 'a page does not depend on the documents without a value',
      find: "if (direction === 'ASC' || isMissingZero)",
      replacement: 'if (false)',
    },
  ]),
  ...inFile('resolvers/typed/checking-reader.ts', [
    {
      rule: 'C60',
      what: 'the documents behind a reference get no condition',
      find: "this.#checks.readQuery({ collection, filter: visible, reads: 'all' });",
      replacement: '',
    },
    {
      rule: 'C60',
      what: "an aggregate's condition covers only the number of matches",
      find: "paths.length === 0 ? 'count' : paths",
      replacement: "'count'",
    },
  ]),
  ...inFile('resolvers/typed/resolver-call.ts', [
    {
      rule: 'C60',
      what: 'a changed read of reader() refuses nothing',
      find: "if (difference) throw changedMeanwhile('reader()'",
      replacement: "if (false) throw changedMeanwhile('reader()'",
    },
  ]),
  ...inFile('replica/transactions/private-view.ts', [
    {
      rule: 'C61',
      what: 'a backdated removal of a field spares the value that its client had not seen',
      find: 'draft.draft.mustShow = this.isChecked;',
      replacement: '',
    },
  ]),
];
