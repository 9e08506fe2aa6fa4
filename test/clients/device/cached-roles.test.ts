/** Plugins, with roles from documents. */
import { useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { beforeEach, expect, it } from 'vitest';
import { ask, bookingIds, employ, idsIn, openClinic, user, whileBehind } from '../../access/roles/clinic.ts';
import { openWorld, settled } from '../../world/present.ts';

beforeEach(openWorld);

it('plugins get the roles of the causality token, and their cache gives no answer that other roles made', async () => {
  const told: unknown[] = [];
  const onExecute = ({ args }: { args: { contextValue: { principal: { roles: unknown } } } }) =>
    void told.push(args.contextValue.principal.roles);
  const cache = useResponseCache({ session: (_, context) => Reflect.get(context, 'principal').subject });
  const { a, b } = await openClinic({ plugins: [cache, { onExecute }] });
  const ann = await user('ann');
  expect(idsIn(await ask(b, ann, bookingIds))).toEqual(['anns']);

  const after = (token: string) => ask(b, { ...ann, 'causality-token': token }, bookingIds);
  expect(idsIn(await whileBehind(b, () => employ(a, 'ann', ['desk']), after))).toEqual(['anns', 'other']);
  expect(told.at(-1)).toEqual(['desk']);

  await employ(a, 'ann', []);
  await settled();
  expect(idsIn(await ask(b, ann, bookingIds))).toEqual(['anns']);
});
