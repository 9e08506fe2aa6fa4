/** When a hub's replica makes the record of a spoke. */
import { beforeEach, expect, it } from 'vitest';
import { timers } from '../../../replica/store/machine.ts';
import { LinkKeeper } from '../../../server/inspection/link-keeper.ts';
import type { LinkEnd } from '../../../server/sites/link-socket.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { openHub } from '../../world/hub.ts';
import { openWorld, settled } from '../../world/present.ts';

beforeEach(openWorld);

it('a spoke that is forgotten while its last connection still closes stays off the list', async () => {
  const hub = await openHub();
  const keeper = new LinkKeeper({ replica: hub.tideline.replica, timers, logger: silentLogger, isSpoke: false });
  const listed = () => hub.run('{ replica { spokes { name } } }');
  let end = (_: LinkEnd) => {};
  const ended = new Promise<LinkEnd>((resolve) => (end = resolve));
  keeper.opened({ name: 'store-7', kind: 'shop', claims: {}, expiresAtMilliseconds: undefined }, ended);
  await settled();
  expect(await listed()).toEqual({ replica: { spokes: [{ name: 'store-7' }] } });

  expect(await hub.run('mutation { forgetSpoke(name: "store-7") }')).toEqual({ forgetSpoke: true });
  end({ problem: 'its token was revoked', isRefusal: true });
  await keeper.close();

  expect(await listed()).toEqual({ replica: { spokes: [] } });
});
