/** Serves a page as the templates ship it: built by Vite with its default settings, and gzipped. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { freePort } from '../../../test/servers/free-port.ts';
import { root } from '../../app/tideline.ts';
import { builtByVite } from '../chunks.ts';

export interface WebSite extends Disposable {
  readonly port: number;
}

/** @param file the path of the script from the root of the repository */
export async function serveWebSite(file: string): Promise<WebSite> {
  const files = await builtByVite(`import ${JSON.stringify(join(root, file))};`);
  const bodiesByPath = new Map(
    [...files].map(([path, body]) => [`/${path.replace('index.html', '')}`, gzipSync(body)]),
  );
  const server = createServer(({ url = '' }, response) => {
    response.setHeader('content-type', url.endsWith('.js') ? 'text/javascript' : 'text/html');
    response.setHeader('content-encoding', 'gzip');
    response.end(bodiesByPath.get(url) ?? gzipSync('<!doctype html>'));
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { port, [Symbol.dispose]: () => server.close().closeAllConnections() };
}
