import { spawn } from 'node:child_process';
import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';

const port = process.env.PORT ?? '4000';

/** Runs the server beside the page, and starts it again whenever collections.ts changes. */
const tideline = {
  name: 'tideline',
  apply: 'serve',
  configureServer({ httpServer }) {
    httpServer?.once('listening', () => {
      const command = ['node_modules/tideline/dist/cli/main.js', 'dev'];
      const server = spawn(process.execPath, command, { stdio: 'inherit' });
      httpServer.once('close', () => server.kill());
    });
  },
};

export default defineConfig({
  plugins: [react(), tideline],
  server: {
    proxy: {
      '/graphql': { target: `http://127.0.0.1:${port}`, ws: true },
      '/attachments': `http://127.0.0.1:${port}`,
      '/api/v1': `http://127.0.0.1:${port}`,
    },
  },
});
