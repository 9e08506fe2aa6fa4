/** A hub that is restored from an older backup lacks originals that nobody has removed. */
import { expect, it } from 'vitest';
import { temporaryFolder } from '../../replica/replicas.ts';
import { freePort } from '../../servers/free-port.ts';
import { restoredCopyOf } from '../sites/restored-copy.ts';
import { openEmpty, system, withPeople } from './site.ts';
import { change, completions, reach, removal, type Side, sale, unset } from './two-sides.ts';

it("H35: a hub keeps what a spoke's undo has restored if it had only lost the original", async () => {
  await using folder = await temporaryFolder();
  const environment = { PORT: `${await freePort()}` };
  const first = await openEmpty({ environment });
  const far = await withPeople(await first.openSpoke('store-7', { system }));
  await first.bob.did(`${sale('old')} ${unset('cents')('old')}`);
  await reach(first, far);
  const DATA_DIR = await restoredCopyOf(first, folder.path);
  await first.bob.did(`${sale('new')} ${change('set: { cents: 5 }')('old')}`);
  await reach(first, far);
  const shown = ({ admin }: Side) => Promise.all(['old', 'new'].map((id) => admin.read('orders', id)));
  const before = await shown(far);
  await first[Symbol.asyncDispose]();
  await far.ann.undo(await far.ann.did(`${removal('new')} ${change('set: { cents: 9 }')('old')}`));

  await using near = await openEmpty({ environment: { ...environment, DATA_DIR } });
  await expect.poll(async () => (await near.admin.send('takeBackCopies(spoke: "store-7")')).outcome).toBe('ok');

  await completions({ near, far, link: far.link });
  expect([await shown(near), await shown(far)]).toEqual([before, before]);
});
