/** The test has its own server, without a port. See node_modules/tideline/docs/guide/testing.md. */
import { authenticateWith } from 'tideline/better-auth';
import { createTestSite } from 'tideline/testing';
import { expect, it } from 'vitest';
import collections from './collections.ts';
import { addTask } from './lib/operations.ts';
import { createAuth } from './server/auth.ts';

const titles = '{ tasks { nodes { title } } }';

it('shows a task that was written offline to its team, and to nobody else', { timeout: 100_000 }, async () => {
  const auth = createAuth(crypto.randomUUID());
  await using site = await createTestSite({ collections, authenticate: authenticateWith(auth) });
  async function signUp(name: string): Promise<string> {
    const { user } = await auth.api.signUpEmail({
      body: { name, email: `${name}@example.com`, password: 'a long one' },
    });
    return user.id;
  }
  const ann = await signUp('ann');
  const bob = await signUp('bob');
  const eve = await signUp('eve');
  const team = await auth.api.createOrganization({ body: { name: 'Crew', slug: 'crew', userId: ann } });
  await auth.api.addMember({ body: { organizationId: team.id, userId: bob, role: 'member' } });
  const phone = await site.user(ann).device({ sync: [{ collection: 'tasks' }] });

  await phone.goOffline();
  await phone.execute(addTask, { team: team.id, title: 'Buy rope' });
  await phone.goOnline();
  await site.settled();

  expect((await site.user(eve).execute(addTask, { team: team.id, title: 'Spam' })).errors).toBeDefined();
  expect((await site.user(eve).execute(titles)).data).toEqual({ tasks: { nodes: [] } });
  expect((await site.user(bob).execute(titles)).data).toEqual({ tasks: { nodes: [{ title: 'Buy rope' }] } });
});
