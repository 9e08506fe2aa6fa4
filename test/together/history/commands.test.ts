/** What the commands tell an operator who mistypes, or undoes a part. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { command as erase } from '../../../cli/commands/erase.ts';
import { command as undo } from '../../../cli/commands/undo.ts';
import { defineCollections } from '../../../definitions/language.ts';
import { judgeHistory } from '../../../server/inspection/history-findings.ts';
import { runCommand } from '../../cli/start-script.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { openSite, sources } from '../../server/sinks/site.ts';

async function open() {
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  onTestFinished(() => void vi.unstubAllEnvs());
  const site = await openSite(defineCollections(sources, { history: { days: 1 } }));
  await site.run(
    'mutation { upsertNote(note: { _id: "a" }) { __typename } upsertCopy(copy: { _id: "a" }) { __typename } }',
  );
  return (command: typeof undo, line: string) => runCommand(command, ...line.split(' '), '--yes', '--url', site.url);
}

it('refuses a misspelt collection, and times in the wrong order', async () => {
  const run = await open();
  const refusal = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) });

  expect(await run(erase, 'note a')).toMatchObject(refusal('did you mean notes?'));
  expect(await run(undo, '--since 1h --collection note')).toMatchObject(refusal('did you mean notes?'));
  expect(await run(undo, '--since 1h --until 2h')).toMatchObject(refusal('--until is before --since'));
});

it('counts no document in the erasure of an unknown id', async () => {
  const { stdout } = await (await open())(erase, 'notes nobody');

  expect([stdout.includes('check the id'), stdout.includes('1 document')]).toEqual([true, false]);
});

it('says which collections an undo of a part leaves alone', async () => {
  const { stdout } = await (await open())(undo, '--since 1h --collection notes');

  expect(stdout).toContain('Their writes to copies stay');
  expect(stdout).toMatch(/--until \S+ --collection "notes"/);
});

it('advises more bytes for a full history that does not reach back its days', () => {
  const status = { versions: 9, keptBytes: 100, keptMilliseconds: 1_000, completeSince: 0 };
  const kindAt = (bytes: number, now: number) => judgeHistory({ ...status, bytes }, now)[0]?.kind;

  expect([kindAt(99, 10), kindAt(10, 10), kindAt(99, 1_000)]).toEqual(['advice', 'good', 'good']);
});
