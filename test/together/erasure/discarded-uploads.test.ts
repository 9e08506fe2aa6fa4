/** A user gives up the upload for an erased document. */
import { expect, it } from 'vitest';
import { openServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { person, personWith } from '../../uploads/people.ts';
import { admin, environment, eraseAda, idsAt, reaches, remove, run, system } from './site.ts';

it("erases the user's unused upload, and no file that others have uploaded or a document has had", async () => {
  await using site = await openServer(environment, system);
  const eve = await person(site, 'eve');
  const bob = await person(site, 'bob');
  await run(site, eraseAda);
  await reaches(site, 'DONE');
  const discard = (file: string, id = 'ada') =>
    fetch(`${site.url}/attachments/uploads/${file}?collection=users&id=${id}`, {
      method: 'DELETE',
      headers: eve.headers,
    });
  await personWith(site, admin).uploaded('also of the admin');
  const spared = [await bob.uploaded('of Bob'), await eve.uploaded('also of the admin'), await eve.uploaded('of both')];
  await bob.uploaded('of both');
  spared.push(await eve.uploaded('later of the admin'));
  await personWith(site, admin).uploaded('later of the admin');
  const twice = await eve.uploaded('Daguerreotype');
  for (const id of ['present', 'removed']) {
    const file = await eve.uploaded(id);
    await run(site, `mutation { upsertMessage(message: { _id: "${id}", file: "${file}" }) { __typename } }`);
    spared.push(file);
  }
  await remove(site, 'messages', 'removed');
  const unrelated = await eve.uploaded('for a document that is not erased');

  expect((await discard(unrelated, 'bob')).status).toBe(404);
  for (const file of [...spared, await eve.uploaded('Daguerreotype')]) expect((await discard(file)).status).toBe(204);

  await expect.poll(() => idsAt(site, '__erasedFiles')).toEqual([]);
  await reaches(site, 'DONE');
  expect(idsAt(site, '__attachments')).toEqual([...spared, unrelated].sort());
  // Another user's device may still upload its own copy.
  const answer = await fetch(`${site.url}/attachments/uploads/${twice}`, { headers: bob.headers });
  expect(await answer.json()).toEqual({ lastErasure: 0 });
  expect(await tracesOf(['Daguerreotype'], { folders: [site.dataFolder] })).toEqual([]);
});
