import react from '@vitejs/plugin-react';
import { defineConfig, type Plugin } from 'vite';

/** `npm run dev:console` serves the page itself, and passes the API on to this server. */
const server = `http://127.0.0.1:${process.env.PORT ?? 4000}`;

/** Does for the development page what server/console/page.ts does for the built one. */
const filledIn: Plugin = {
  name: 'tideline-page',
  apply: 'serve',
  async transformIndexHtml(html) {
    const answer = await fetch(`${server}/metrics`, { method: 'HEAD' }).catch(() => undefined);
    return html.replace('{root}', '/').replace('{access}', answer?.status === 401 ? 'secret' : 'open');
  },
};

/** Vite would only warn, and the page would fail when it runs. */
const withoutNode: Plugin = {
  name: 'tideline-without-node',
  enforce: 'pre',
  resolveId: {
    filter: { id: /^node:/ },
    handler(id, importer) {
      this.error(`${importer} imports ${id}, but also runs in the console: hand in what it needs of Node`);
    },
  },
};

/** Vite lists the licences of the page's packages only. */
const workerLicenses: Plugin = {
  name: 'tideline-worker-licenses',
  async generateBundle() {
    const folders = [...this.getModuleIds()].flatMap(
      (id) => /^.*node_modules.(?:@[\w-]+.)?[\w.-]+/.exec(id)?.[0] ?? [],
    );
    const sections = [...new Set(folders)].sort().map(async (folder) => {
      const text = await this.fs.readFile(`${folder}/LICENSE`, { encoding: 'utf8' });
      return `## ${folder.replace(/^.*node_modules./, '')}\n\n${text}`;
    });
    this.emitFile({ type: 'asset', fileName: 'worker-licenses.md', source: (await Promise.all(sections)).join('\n') });
  },
};

export default defineConfig(({ command }) => ({
  // Relative, as the server may be mounted below any path.
  base: command === 'build' ? './' : '/console/',
  plugins: [react(), filledIn, withoutNode],
  resolve: {
    // The code that the console shares with the commands imports these in their builds for Node.
    alias: [{ find: /^(csv-parse|csv-stringify)(\/sync)?$/, replacement: '$1/browser/esm$2' }],
  },
  worker: { plugins: () => [withoutNode, workerLicenses] },
  html: { cspNonce: '{nonce}' },
  build: {
    assetsInlineLimit: 0,
    rolldownOptions: {
      output: {
        codeSplitting: {
          groups: [
            // What every page loads compresses better as one file.
            { name: 'start', tags: ['$initial'] },
            // Small files compress badly, so the parts that load later come as two.
            { name: 'pages', test: /-(?:page|drawer)\.tsx$/ },
            { name: 'transfer', test: /src.transfer.[\w-]+\.tsx?$/ },
          ],
        },
      },
    },
    license: { fileName: 'licenses.md' },
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 1_000,
  },
  server: { proxy: { '/graphql': { target: server, ws: true }, '^/(attachments|api|sinks|schedules|events)': server } },
}));
