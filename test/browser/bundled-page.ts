/** Serves a page of one script to a browser: TypeScript, bundled with what it imports. */
import { execFile } from 'node:child_process';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from '../servers/free-port.ts';
import { root } from '../tidy/source-files.ts';

export interface ServedPage extends AsyncDisposable {
  readonly url: string;
}

/**
 * @param file the path of the script from the root of the repository
 * @param body HTML that the script finds
 * @param alias packages of test/clients that replace others, for another version
 */
export async function servePage(file: string, body = '', alias: Record<string, string> = {}): Promise<ServedPage> {
  const bundler = join(root, 'node_modules/esbuild/bin/esbuild');
  const options = ['--bundle', '--format=esm', '--log-level=error'];
  for (const [name, other] of Object.entries(alias)) options.push(`--alias:${name}=${other}`);
  const { stdout } = await promisify(execFile)(bundler, [join(root, file), ...options], {
    maxBuffer: 2 ** 26,
    cwd: join(root, 'test/clients'),
  });
  const pages = createServer(({ url }, response) => {
    const isScript = url === '/page.js';
    response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html');
    response.end(isScript ? stdout : `<!doctype html><body>${body}<script type="module" src="/page.js"></script>`);
  });
  const port = await freePort();
  await new Promise<void>((resolve) => pages.listen(port, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${port}`,
    async [Symbol.asyncDispose]() {
      pages.closeAllConnections();
      await new Promise((closed) => pages.close(closed));
    },
  };
}
