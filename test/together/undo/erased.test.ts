/** An undo beside an erasure whose job has not begun, at two replicas. */
import { beforeEach, expect, it, vi } from 'vitest';
import { ErasureJob } from '../../../server/erasure/job.ts';
import { openWorld } from '../../world/present.ts';
import { remove, upsert } from '../earlier/site.ts';
import { task, undoOf } from './site.ts';
import { openReplicas } from './two-sides.ts';

beforeEach(openWorld);

it.each([
  ['erase', 'undo'],
  ['undo', 'erase'],
] as const)('a task stays away if the log gets %s, and then an %s that had not seen it', async (first, second) => {
  using _ = vi.spyOn(ErasureJob.prototype, 'run').mockResolvedValue();
  const { near: a, far: b } = await openReplicas();
  await a.ann.did(`${task('u')} ${upsert('comments', '_id: "c", task: "t", user: "ann"')}`);
  const comment = await a.ann.did(remove('comments', 'c'));
  const both = await a.ann.send(`${remove('tasks', 't')} u: ${remove('tasks', 'u')}`);
  await b.ann.read('teams', 'red', both.token);
  const fields = {
    erase: 'erase(collection: "tasks", id: "t") { state }',
    undo: undoOf(both.extensions.causality.transaction),
  };

  const { replica } = b.tideline;
  const commit = replica.commit.bind(replica);
  vi.spyOn(replica, 'commit').mockImplementationOnce(async (...given) => {
    b.link.conditions.latency = [100, 100];
    const [overtaken] = await Promise.all([commit(...given), a.admin.did(fields[first])]);
    return overtaken;
  });

  await b.admin.did(fields[second]);
  await b.admin.undo(comment);

  expect(await b.admin.all('tasks', 'comments')).toMatchObject({
    tasks: { nodes: [{ value: { _id: 'u' } }] },
    comments: { nodes: [] },
  });
});
