import { expect, it, vi } from 'vitest';
import { Bursts } from '../../../replica/sync/bursts.ts';
import { admin, ask, openClinic, user } from '../../access/roles/clinic.ts';
import { openWorld } from '../../world/present.ts';
import { insert, size, watchReads } from './tracker.ts';

it('the lookup of roles reads few documents, and waits for its index if that is unfinished', async () => {
  vi.spyOn(Bursts.prototype, 'add').mockReturnValue();
  await openWorld();
  const { a } = await openClinic({}, 1);
  const rolesOf = async (name: string) => (await ask(a, await user(name), '{ myRoles }')).data;
  await insert(a, 'staff', size, (n) => ({ userId: `user ${n}`, roles: ['owner'] }));
  using reads = watchReads();
  await ask(a, admin, '{ staff(first: 1) { totalCount } }');
  reads.reset();
  expect(await rolesOf('user 7')).toEqual({ myRoles: ['owner'] });
  expect(reads.records).toBeLessThan(10);

  reads.indexes.defer('staff');
  await insert(a, 'staff', 1, () => ({ userId: 'ann', roles: ['desk'] }));
  reads.reset();

  expect(await rolesOf('ann')).toEqual({ myRoles: ['desk'] });
  expect(reads.awaited).toEqual(['staff']);
  expect(reads.records).toBeLessThan(size / 3);
});
