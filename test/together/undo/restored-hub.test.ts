/** A hub that is restored from an older backup lacks originals that nobody has removed. */
import { beforeEach, expect, it } from 'vitest';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, pass } from '../../world/present.ts';
import { checkEncodings, openEmpty, type People, withPeople } from './site.ts';
import { change, completions, reach, removal, sale, unset } from './two-sides.ts';

beforeEach(openWorld);

it("H35: a hub keeps what a spoke's undo has restored if it had only lost the original", async () => {
  allowLoggedError('the hub lacks writes');
  const near = await openEmpty();
  const far = await withPeople(await near.openSpoke('store-7'));
  await near.bob.did(`${sale('old')} ${unset('cents')('old')}`);
  await reach(near, far);
  const backup = await near.site.backup();
  await near.bob.did(`${sale('new')} ${change('set: { cents: 5 }')('old')}`);
  await reach(near, far);
  const shown = ({ admin }: People) => Promise.all(['old', 'new'].map((id) => admin.read('orders', id)));
  const before = await shown(far);
  await near.stop();
  await far.ann.undo(await far.ann.did(`${removal('new')} ${change('set: { cents: 9 }')('old')}`));

  await near.site.restore(backup);
  checkEncodings(near);
  // A paused link keeps talking, so the world does not settle.
  await pass(15_000);
  expect((await near.admin.send('takeBackCopies(spoke: "store-7")')).outcome).toBe('ok');

  await pass(15_000);
  await completions({ near, far, link: far.line });
  expect([await shown(near), await shown(far)]).toEqual([before, before]);
});
