/** A Vite plugin for development: it runs Tideline beside the page, and adds the sample data to an empty site. */
import { spawn } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import type { Plugin, PreviewServer, ViteDevServer } from 'vite';
import { addSample } from './sample.ts';

/** Only this machine can reach the server. In production, set secrets of your own. */
const secrets = {
  JWT_SECRET: 'only for development on this machine',
  ADMIN_SECRET: 'the-admin-of-the-tracker-in-development',
};

export const tideline = (url: string): Plugin => ({
  name: 'tideline',
  apply: 'serve',
  configureServer: (vite) => runBeside(vite, url),
  configurePreviewServer: (vite) => runBeside(vite, url),
});

function runBeside({ httpServer, config: { logger } }: ViteDevServer | PreviewServer, url: string): void {
  httpServer?.once('listening', async () => {
    const command = ['node_modules/tideline/dist/cli/main.js', 'dev'];
    const server = spawn(process.execPath, command, { env: { ...secrets, ...process.env }, stdio: 'inherit' });
    httpServer.once('close', () => server.kill());
    try {
      while (!(await isReady(url))) await pause(200, undefined, { ref: false });
      await addSample(url);
      logger.info('The tracker is ready: sign in with a sample account.');
    } catch (error) {
      logger.error(`The sample data is incomplete: ${error}`);
    }
  });
}

const isReady = (url: string) =>
  fetch(`${url}/health/ready`).then(
    ({ ok }) => ok,
    () => false,
  );
