/** What `tideline undo` prints. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { command } from '../../cli/commands/undo.ts';
import { adminSecret } from '../server/identity/tokens.ts';
import { edit } from '../together/earlier/site.ts';
import { openApp } from '../together/undo/site.ts';
import { openWorld } from '../world/present.ts';
import { runCommand } from './start-script.ts';

beforeEach(openWorld);

afterEach(() => void vi.unstubAllEnvs());

it('prints a skipped field once, although the preview and the undo both report it', async () => {
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  const { url, ann, bob } = await openApp();
  const mistake = await bob.did(edit('set: { title: "wrong", text: "wrong" }'));
  await ann.did(edit('set: { text: "later" }'));

  const { stdout } = await runCommand(command, mistake, '--yes', '--url', url);

  expect(stdout.match(/skipped +tasks +t +text/g)).toHaveLength(1);
  expect(stdout).toContain('Documents restored: 1. Skipped: 1.');
});
