/** A Vite plugin for development: it runs Tideline beside the page, and adds the sample data to an empty site. */
import { spawn } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import type { Plugin, PreviewServer, ViteDevServer } from 'vite';
import { addSample } from './sample.ts';

/** Only this machine can reach the server. In production, set secrets of your own. */
const env = {
  JWT_SECRET: 'only for development on this machine',
  ADMIN_SECRET: 'the-admin-of-inspections-in-development',
  ...process.env,
};

export function tideline(url: string): Plugin {
  const isReady = async () => (await fetch(`${url}/health/ready`).catch(() => undefined))?.ok;

  async function asAdmin(query: string, variables: object) {
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${env.ADMIN_SECRET}` };
    const body = JSON.stringify({ query, variables });
    return (await fetch(`${url}/graphql`, { method: 'POST', headers, body })).json();
  }

  function runBeside({ httpServer, config: { logger } }: ViteDevServer | PreviewServer): void {
    httpServer?.once('listening', async () => {
      const server = spawn(process.execPath, ['node_modules/tideline/dist/cli/main.js', 'dev'], {
        env,
        stdio: 'inherit',
      });
      httpServer.once('close', () => server.kill());
      while (!(await isReady())) await pause(200, undefined, { ref: false });
      await addSample(asAdmin).then(
        () => logger.info('Inspections is ready: sign in as a sample crew.'),
        (error) => logger.error(`The sample data is missing: ${error}`),
      );
    });
  }
  return { name: 'tideline', apply: 'serve', configureServer: runBeside, configurePreviewServer: runBeside };
}
