/** How the user of a device finds the transaction of a queued mutation. */
import { expect, it } from 'vitest';
import { fenceDocument } from '../../../../common/fence-document.ts';
import { mutation, openClinic, write } from './clinic.ts';

const versionsOf = (ward: string) => `{ history(collection: "wards", id: "${ward}") { nodes { kind subject } } }`;

it.each(['free', 'fenced'])(
  'V31: only its user undoes the removal of a team by its result, if its key was %s',
  async (key) => {
    await using clinic = await openClinic();
    const transaction = await write(clinic.device, 'removeWard(id: "w")');
    const undo = `undo(transaction: "${transaction}")`;
    const idempotencyKey = transaction?.replace('queued:', '');
    if (key === 'fenced') await clinic.post('/graphql', { query: fenceDocument, extensions: { idempotencyKey } });
    await clinic.device.restart();
    await clinic.reconnect();
    expect(await clinic.stored('notes', 'n')).toBeUndefined();

    expect((await clinic.bob.execute(mutation(undo))).errors).toMatchObject([
      { extensions: { code: 'UNDO_UNAVAILABLE' } },
    ]);
    await write(clinic.device, undo);

    expect((await clinic.device.execute('{ note(id: "n") { text } }')).data).toEqual({ note: { text: 'rest' } });
  },
);

it('V31: without a history, a result names no transaction', async () => {
  await using clinic = await openClinic({ hasHistory: false });

  expect(await write(clinic.device, 'removeWard(id: "w")')).toBeUndefined();
});

it('the history of a removed team has its removal, for the remover alone', async () => {
  await using clinic = await openClinic();
  await write(clinic.device, 'removeWard(id: "w")');
  await clinic.reconnect();

  expect((await clinic.device.execute(versionsOf('w'))).data).toEqual({
    history: { nodes: [{ kind: 'REMOVED', subject: 'ann' }] },
  });
  expect((await clinic.bob.execute(versionsOf('w'))).data).toEqual({ history: { nodes: [] } });
});
