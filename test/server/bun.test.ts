/** Bun runs the server, but not its WebSockets. */
import { expect, it, onTestFinished } from 'vitest';
import { openSite } from './plugins/site.ts';

it('The server does not start under Bun', async () => {
  process.versions.bun = '1.3.0';
  onTestFinished(() => void Reflect.deleteProperty(process.versions, 'bun'));

  await expect(openSite([])).rejects.toThrow(/Bun 1\.3\.0.*with Node/);
});
