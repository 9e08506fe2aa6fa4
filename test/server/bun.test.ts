/** Bun runs the server, but not its WebSockets. */
import { expect, it, onTestFinished } from 'vitest';
import { openSite } from './plugins/site.ts';

async function warningsAtStart(): Promise<readonly unknown[]> {
  const warnings: unknown[] = [];
  await using _ = await openSite([], {
    logger: { info() {}, error() {}, warn: (_, text) => void warnings.push(text) },
  });
  return warnings;
}

it('The server warns at its start under Bun, and not under Node', async () => {
  const warning = expect.stringMatching(/Bun 1\.3\.0.*with Node/);
  expect((await warningsAtStart()).join()).not.toContain('Bun');
  process.versions.bun = '1.3.0';
  onTestFinished(() => void Reflect.deleteProperty(process.versions, 'bun'));
  expect(await warningsAtStart()).toContainEqual(warning);
});
