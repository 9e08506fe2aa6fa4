/** `tideline undo --whole`. */
import { afterEach, expect, it, vi } from 'vitest';
import { command } from '../../cli/commands/undo.ts';
import { edit, openClinic } from '../clients/undo/clinic.ts';
import { adminSecret } from '../server/identity/tokens.ts';
import { runCommand } from './start-script.ts';

afterEach(() => void vi.unstubAllEnvs());

it('with --whole, leaves a transaction of which a part would be skipped, and undoes the others', async () => {
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  const { site, ann, bob, read } = await openClinic();
  const { url } = site.at(0);
  await ann.did(edit('remove: [place]'));
  const mistake = await ann.did(edit('set: { title: "wrong", note: "wrong" }'));
  await bob.did(edit('set: { note: "later" }'));

  for (const chosen of [[mistake], ['--since', '1h', '--subject', 'ann']]) {
    const { stderr, code } = await runCommand(command, ...chosen, '--whole', '--yes', '--url', url);
    expect([stderr, code]).toEqual([expect.stringContaining(`${mistake} cannot be undone as a whole`), 1]);
  }

  expect(await read()).toMatchObject({ place: { room: '1' }, title: 'wrong', note: 'later' });
});
