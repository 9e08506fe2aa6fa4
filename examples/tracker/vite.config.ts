import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';
import { tideline } from './dev/tideline.ts';

const server = `http://127.0.0.1:${process.env.PORT ?? 4000}`;

export default defineConfig({
  plugins: [react(), tideline(server)],
  // Tideline's adapter gets the app's copies of these, even if the package is a link.
  resolve: { dedupe: ['@tanstack/react-query', 'graphql'] },
  server: {
    proxy: { '/graphql': { target: server, ws: true }, '/attachments': server, '/api/v1': server },
  },
});
