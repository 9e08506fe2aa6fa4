/** Serves a page as the templates ship it: built by Vite with its default settings, and gzipped. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, type Rollup } from 'vite';
import { freePort } from '../../../test/servers/free-port.ts';
import { root } from '../../app/tideline.ts';

export interface WebSite extends Disposable {
  readonly port: number;
}

async function chunksOf(file: string): Promise<readonly Rollup.OutputChunk[]> {
  const options = { write: false, rolldownOptions: { input: join(root, file) } };
  const result = await build({ root, configFile: false, logLevel: 'error', build: options });
  if (!('output' in result)) throw new Error(`Vite has not built ${file} as one bundle`);
  return result.output.filter((part) => part.type === 'chunk');
}

/** Like Vite's own page, this one names all that the entry imports, so that those scripts load side by side. */
function htmlOf(chunks: readonly Rollup.OutputChunk[]): string {
  const entries = chunks.filter(({ isEntry }) => isEntry).map(({ fileName }) => fileName);
  const needed = new Set(entries);
  for (const name of needed)
    for (const imported of chunks.find(({ fileName }) => fileName === name)?.imports ?? []) needed.add(imported);
  const tagOf = (name: string) =>
    entries.includes(name)
      ? `<script type="module" src="/${name}"></script>`
      : `<link rel="modulepreload" href="/${name}">`;
  return `<!doctype html><link rel="icon" href="data:,">${[...needed].map(tagOf).join('')}`;
}

/** @param file the path of the script from the root of the repository */
export async function serveWebSite(file: string): Promise<WebSite> {
  const chunks = await chunksOf(file);
  const bodiesByPath = new Map(chunks.map(({ fileName, code }) => [`/${fileName}`, gzipSync(code)]));
  bodiesByPath.set('/', gzipSync(htmlOf(chunks)));
  const server = createServer(({ url = '' }, response) => {
    response.setHeader('content-type', url.endsWith('.js') ? 'text/javascript' : 'text/html');
    response.setHeader('content-encoding', 'gzip');
    response.end(bodiesByPath.get(url) ?? gzipSync('<!doctype html>'));
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { port, [Symbol.dispose]: () => server.close().closeAllConnections() };
}
