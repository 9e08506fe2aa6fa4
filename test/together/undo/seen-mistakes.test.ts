/** A spoke removes a document after it has got a mistake, while the hub undoes that mistake. */
import { beforeEach, expect, it } from 'vitest';
import { openWorld, settled } from '../../world/present.ts';
import { change, openLinked, removal, sale, tip, unset } from './two-sides.ts';

beforeEach(openWorld);

it('H35: the removal takes a value that the mistake had removed, but none that the spoke never got', async () => {
  const { near, far, link } = await openLinked();
  const mistakes: string[] = [];
  const err = async (id: string) => {
    await near.bob.did(change('set: { cents: 8 }')(id));
    mistakes.push(await near.ann.did(unset('cents')(id)));
  };
  const seen = ['last', 'before another origin', 'before an own edit'];
  for (const id of [...seen, 'unseen']) await near.bob.did(sale(id));
  for (const id of seen) await err(id);
  near.kill();
  await near.start();
  await near.bob.did(tip(1)('before another origin'));
  await settled();
  link.cut();
  await err('unseen');
  await far.bob.did(tip(1)('before an own edit'));
  for (const id of [...seen, 'unseen']) await far.bob.did(removal(id));
  for (const mistake of mistakes) await near.ann.undo(mistake);

  link.heal();
  await settled(20_000);

  for (const id of seen) expect.soft(await near.admin.read('orders', id), id).toBeUndefined();
  expect(await near.admin.read('orders', 'unseen')).toMatchObject({ cents: 8 });
});
