import { spawn } from 'node:child_process';
import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';
import { VitePWA } from 'vite-plugin-pwa';

const port = process.env.PORT ?? '4000';

/** Runs the server beside the page, and starts it again whenever collections.ts changes. */
function runServer({ httpServer }) {
  httpServer?.once('listening', () => {
    const command = ['node_modules/tideline/dist/cli/main.js', 'dev'];
    const server = spawn(process.execPath, command, { stdio: 'inherit' });
    httpServer.once('close', () => server.kill());
  });
}

const tideline = { name: 'tideline', configureServer: runServer, configurePreviewServer: runServer };

/** A service worker stores the built files, so the page starts without a network. */
const offlineStart = VitePWA({
  manifest: false,
  workbox: { navigateFallbackDenylist: [/^\/(graphql|attachments|api|console)\b/] },
});

export default defineConfig({
  plugins: [react(), offlineStart, tideline],
  server: {
    proxy: {
      '/graphql': { target: `http://127.0.0.1:${port}`, ws: true },
      '/attachments': `http://127.0.0.1:${port}`,
      '/api/v1': `http://127.0.0.1:${port}`,
    },
  },
});
