/** Whether a document is unchanged since a token, where replicas lag, are cut off, or lose their log. */
import { expect, it } from 'vitest';
import { logLimits } from '../../common/limits/log.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import { emptyServer } from './server.ts';
import { type SimulatedReplica, simulate, upserting } from './site.ts';

async function site(seed: number) {
  const simulated = await simulate({ seed });
  const { a, world, settle, pass } = simulated;
  /** @returns the code of the error, or `ok` */
  const editSince = (replica: SimulatedReplica, token: string, id = 'vw') =>
    world.until(
      replica
        .send((writer) => {
          writer.requireUnchanged('cars', id, decodeToken(token, 'token'));
          return writer.upsert('cars', id, { edited: true }, 'MERGE', () => false);
        })
        .then(
          () => 'ok',
          ({ code }) => code,
        ),
    );
  await a.upsert('cars', { _id: 'fiat' });
  // The first condition gives the site its format.
  await editSince(a, await a.upsert('cars', { _id: 'vw' }));
  await settle();
  await pass(logLimits.heartbeatMilliseconds);
  return { ...simulated, editSince };
}

it('is decided in the log, although the replica has not heard of the last write', async () => {
  const { a, b, editSince } = await site(1);
  a.machine.link.conditions.lostMessages = 1;

  const before = b.replica.token;
  await b.upsert('cars', { _id: 'vw', doors: 4 });
  expect(await editSince(a, before)).toBe('PRECONDITION_FAILED');

  expect(await editSince(a, await b.upsert('cars', { _id: 'vw', doors: 5 }))).toBe('ok');
});

it('counts a write of its own replica that is not in the log yet', async () => {
  const { a, world, editSince } = await site(2);
  const { token } = a.replica;

  const pending = a.send(upserting('cars', { _id: 'vw', doors: 4 }));

  expect(await editSince(a, token)).toBe('PRECONDITION_FAILED');
  await world.until(pending);
});

it('counts a write of a peer that lies before one that the token names as journaled', async () => {
  const { a, b, settle, editSince } = await site(3);
  await a.cutOff();
  const token = await a.upsert('cars', { _id: 'vw', doors: 4 });
  await b.upsert('cars', { _id: 'vw', make: 'VW' });

  a.mend();
  await settle();

  expect(await editSince(a, token)).toBe('PRECONDITION_FAILED');
});

it('compares tokens and writes across a log that was lost', async () => {
  const { a, b, world, pass, settle, editSince } = await site(4);
  const old = a.replica.token;

  world.rollBack(emptyServer);
  await pass(10_000);
  await settle();

  expect([await editSince(b, old), await editSince(b, old)]).toEqual(['ok', 'PRECONDITION_FAILED']);
  expect(await editSince(b, b.replica.token, 'fiat')).toBe('ok');
});
