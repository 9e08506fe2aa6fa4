import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';
import { VitePWA } from 'vite-plugin-pwa';
import { tideline } from './dev/tideline.ts';

const server = `http://127.0.0.1:${process.env.PORT ?? 4000}`;

// The service worker keeps the built files, and nothing else: rows and photos are the client's business.
const installable = VitePWA({
  manifest: {
    name: 'Inspections',
    short_name: 'Inspections',
    theme_color: '#0f766e',
    background_color: '#f3f5f6',
    icons: [
      { src: 'icon-192.png', sizes: '192x192', type: 'image/png' },
      { src: 'icon-512.png', sizes: '512x512', type: 'image/png' },
      { src: 'icon-512.png', sizes: '512x512', type: 'image/png', purpose: 'maskable' },
    ],
  },
  workbox: {
    globPatterns: ['**/*.{html,js,css,woff2}'],
    navigateFallbackAllowlist: [/^\/($|\?|jobs\/)/],
    clientsClaim: true,
  },
});

export default defineConfig({
  plugins: [react(), installable, tideline(server)],
  // Tideline's adapters get the app's copies of these, even if the package is a link.
  resolve: { dedupe: ['@apollo/client', 'graphql', 'react', 'rxjs'] },
  server: { proxy: { '/graphql': { target: server, ws: true }, '/attachments': server } },
  // A service worker belongs to an origin, so keep off the port that other apps preview on.
  preview: { port: 4174 },
});
