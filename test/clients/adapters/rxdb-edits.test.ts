/** `tideline/rxdb`: what a document keeps of its unsent edits when the server's state arrives. */
import { expect, it } from 'vitest';
import { firstEdits, type Known, withArrival, withEdit, withSettlement } from '../../../clients/rxdb/edits.ts';

const [before, after] = [
  { token: 'before', round: '1' },
  { token: 'after', round: '2' },
];
const noCounters = () => false;

it('a settlement with the shown value keeps it, and its token, when a newer value arrives', () => {
  const known = withSettlement({ fields: { title: 'kept', text: 'old' } }, 'title', 1_000);
  const arrival = { fields: { title: 'unseen', text: 'new' }, conflicts: [], token: 'after' };

  const local = withArrival({ fields: known.fields, known }, arrival, before, noCounters);

  const fields = { title: 'kept', text: 'new' };
  expect(firstEdits(local, after, 1_000)).toMatchObject({ fields, settles: ['title'], basedOn: 'before' });
});

it('a member that arrived beside an unsent one counts as seen, and is discarded in a request of its own', () => {
  const edit = (known: Known, member: string, at: number) =>
    withEdit(known, { paths: [['labels', member]], at, settles: [] });
  const added = { fields: { labels: { ':ann': true } }, known: edit({ fields: { labels: {} } }, ':ann', 1_000) };
  const arrival = { fields: { labels: { ':bob': true } }, conflicts: [], token: 'after' };
  const { fields, known = expect.unreachable() } = withArrival(added, arrival, before, noCounters);

  const discarded = { fields: added.fields, known: edit(known, ':bob', 1_001) };

  expect(firstEdits(discarded, after, 1_001)).toEqual({
    fields,
    settles: [],
    basedOn: 'before',
    at: 1_000,
    isAll: false,
  });
});
