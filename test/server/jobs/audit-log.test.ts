import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { collection, dateTime, defineCollections, role, schedule, sink } from '../../../definitions/language.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openSite, sources } from '../sinks/site.ts';
import { SkippingClock } from './clock.ts';

it('has a line in the audit log for each write of a handler, a schedule and expiry, and for each refusal', async () => {
  allowLoggedError('an event has become a dead letter');
  await using folder = await temporaryFolder();
  const AUDIT_LOG = join(folder.path, 'audit.log');
  const timers = new SkippingClock('2030-01-01T00:00:00Z');
  const notes = { ...sources.notes, access: { read: role('reader') } };
  const definitions = defineCollections(
    { notes, copies: sources.copies, invitations: collection('Invitation', { until: dateTime({ expires: true }) }) },
    {
      sinks: {
        copy: sink({
          collections: ['notes'],
          handle: (_, { transaction }) => transaction(({ upsert }) => upsert('copies', { _id: 'copied' })),
        }),
        limited: sink({
          collections: ['notes'],
          role: 'reader',
          deadLetterAfter: 1,
          handle: (_, { transaction }) => transaction(({ upsert }) => upsert('copies', { _id: 'refused' })),
        }),
      },
      schedules: {
        hourly: schedule('0 * * * *', ({ transaction }) =>
          transaction(({ upsert }) => upsert('invitations', { _id: 'over', until: '2030-01-01T00:30:00Z' })),
        ),
      },
    },
  );
  const site = await openSite(definitions, { AUDIT_LOG }, { timers });
  const linesOfJobs = async () =>
    (await readFile(AUDIT_LOG, 'utf8'))
      .split('\n')
      .flatMap((line) => (line.includes('"action":"job"') ? [JSON.parse(line)] : []))
      .sort((one, other) => one.job.localeCompare(other.job));

  await site.write('a');
  await expect.poll(linesOfJobs).toHaveLength(2);
  timers.skipTo('2030-01-01T01:00:00Z');
  await timers.until('all jobs have written', async () => (await linesOfJobs()).length >= 4);
  await site.close();

  const common = { time: expect.stringMatching(/^2030/), action: 'job' };
  const written = { ...common, outcome: 'OK', admin: true, causality: { token: expect.any(String) } };
  expect(await linesOfJobs()).toEqual([
    { ...written, job: 'expiry', documents: { invitations: ['over'] } },
    { ...written, job: 'schedule:hourly', documents: { invitations: ['over'] } },
    { ...written, job: 'sink:copy', documents: { copies: ['copied'] } },
    {
      ...{ ...common, outcome: 'FORBIDDEN', subject: 'sink:limited', job: 'sink:limited' },
      ...{ documents: { copies: ['refused'] }, refusal: expect.objectContaining({ collection: 'copies' }) },
    },
  ]);
});
