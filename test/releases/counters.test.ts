/** Counters with fractions, which release 0.4.0 sums as floats. */
import { expect, it } from 'vitest';
import * as presentLanguage from '../../definitions/language.ts';
import { encodeDocument } from '../../replica/codec/document-codec.ts';
import { adminSecret } from '../server/identity/tokens.ts';
import { add, create, leftOf, run, write } from '../together/minimums/shops.ts';
import { settled } from '../world/present.ts';
import { presentProgram } from '../world/program.ts';
import { World } from '../world/world.ts';
import { loadRelease } from './in-world.ts';

const definitionsIn = ({ collection, counter, defineCollections }: typeof presentLanguage) =>
  defineCollections({ items: collection('Item', { left: counter({ min: 0, index: true }) }) });

it('replicas of both releases come to the same rulings on a minimum, and an upgrade builds the index again', async () => {
  await using release = await loadRelease();
  await using world = await World.open();
  const former = { collections: definitionsIn(release.language), program: release.program };
  const present = { collections: definitionsIn(presentLanguage), program: presentProgram };
  const site = await world.openSite({ ...former, replicas: 2, settings: { ADMIN_SECRET: adminSecret } });
  const [old, upgraded] = [site.at(0), site.at(1)];
  for (const id of ['tea', 'noisy']) await write(old, create(id, 'left: 0'));
  for (const amount of [0.1, 0.2]) await write(old, add('noisy', amount));
  await write(old, add('tea', 0.3));
  await settled();
  await upgraded.restart(present);

  const outcomes = [];
  for (const server of [upgraded, old, upgraded, upgraded]) {
    await settled();
    outcomes.push(await write(server, add('tea', -0.1)));
  }
  await settled();

  expect(outcomes).toEqual(['ok', 'ok', 'ok', 'PRECONDITION_FAILED']);
  expect([await leftOf(old, 'tea'), await leftOf(upgraded, 'tea')]).toEqual([expect.closeTo(0, 10), 0]);
  await old.restart(present);
  await settled();
  const bytes = site.replicas.map(({ tideline }) => {
    using view = tideline.replica.read();
    const tea = view.get('items', 'tea');
    return tea && encodeDocument(tea.state);
  });
  expect(bytes).toEqual([expect.any(Uint8Array), bytes[0]]);
  const find = (where: string) => run(upgraded, `{ items(where: { left: ${where} }) { nodes { _id } } }`);
  expect(await find('{ eq: 0.3 }')).toEqual({ items: { nodes: [{ _id: 'noisy' }] } });
  await write(upgraded, add('noisy', 1));
  expect(await find('{ gt: 0.1 }')).toEqual({ items: { nodes: [{ _id: 'noisy' }] } });
});
