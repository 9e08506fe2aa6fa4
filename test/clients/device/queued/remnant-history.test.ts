/** The history of a removal that was made earlier, by a client that takes remnants. */
import { expect, it } from 'vitest';
import { mutation, openClinic, write } from './clinic.ts';

it('H7: a user finds a removal that has left a remnant, and undoes it', async () => {
  await using clinic = await openClinic();
  const ann = clinic.site.user('ann');
  await write(clinic.bob, 'updateJob(id: "j", set: { other: "kept" })');
  await clinic.post('/graphql', {
    query: mutation('removeJob(id: "j")'),
    extensions: { causality: { basedOn: clinic.basedOn } },
  });

  const { data } = await ann.execute<{ history: { nodes: { transaction: string }[] } }>(
    '{ history(collection: "jobs", id: "j", first: 1) { nodes { transaction subject paths } } }',
  );

  expect(data?.history.nodes).toMatchObject([{ subject: 'ann', paths: ['title'] }]);
  await write(ann, `undo(transaction: "${data?.history.nodes[0]?.transaction}")`);
  expect(await clinic.stored('jobs', 'j')).toEqual({ _id: 'j', title: 'first', other: 'kept' });
});
