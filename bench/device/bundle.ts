/** Serves a page as an app would ship it: minified, and split where a library imports on demand. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { basename } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { root } from '../app/tideline.ts';

export interface Bundle extends Disposable {
  readonly url: string;
  /** Of the scripts that browsers have asked for. */
  gzippedBytes(): number;
}

/** @param file the path of the script from the root of the repository */
export async function serveBundle(file: string): Promise<Bundle> {
  const { outputFiles } = await build({
    ...{ absWorkingDir: root, entryPoints: { page: file }, outdir: 'page', write: false },
    ...{ bundle: true, minify: true, splitting: true, format: 'esm' },
  });
  const asked = new Set<Uint8Array>();
  const server = createServer(({ url }, response) => {
    const script = outputFiles?.find(({ path }) => url === `/${basename(path)}`)?.contents;
    if (script) asked.add(script);
    response.setHeader('content-type', script ? 'text/javascript' : 'text/html');
    response.end(script ?? '<!doctype html><script type="module" src="/page.js"></script>');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${Object(server.address()).port}`,
    gzippedBytes: () => [...asked].reduce((sum, script) => sum + gzipSync(script).length, 0),
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}
