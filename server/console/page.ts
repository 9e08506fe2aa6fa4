/** The console's page, and the policy under which it runs. */
import { randomBytes } from 'node:crypto';

/** Who may use the console: everybody, whoever has ADMIN_SECRET, or nobody, as there is no such secret. */
export type ConsoleAccess = 'open' | 'secret' | 'closed';

/** What the page learns about its server: console/src/api/served.ts. */
interface Served {
  readonly access: ConsoleAccess;
  readonly isDev: boolean;
  readonly hasSample: boolean;
}

export interface Page {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly html: string;
}

/** Scripts need the nonce: 'self' would admit attachments, which users upload to this origin. */
const policyFor = (nonce: string): string =>
  [
    "default-src 'none'",
    `script-src 'nonce-${nonce}' 'strict-dynamic'`,
    `style-src 'nonce-${nonce}'`,
    "font-src 'self'",
    "img-src 'self' data: blob:",
    "media-src 'self' blob:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');

/**
 * Its addresses are relative, as a proxy or an application may have taken a prefix off the path.
 * @param template console/index.html as it was built @param path of the request
 */
export function consolePage(template: string, path: string, { access, isDev, hasSample }: Served): Page {
  const nonce = randomBytes(18).toString('base64');
  // A browser would have resolved backslashes and dots, so the slashes tell the depth.
  const root = '../'.repeat(Math.min(path.split('/').length - 2, deepestPath)) || './';
  const html = template
    .replaceAll('"./assets/', `"${root}console/assets/`)
    .replaceAll('{nonce}', nonce)
    .replace('{root}', root)
    .replace('{access}', access)
    .replace('{dev}', String(isDev))
    .replace('{sample}', String(hasSample));
  const headers = { 'Content-Security-Policy': policyFor(nonce), 'Cross-Origin-Opener-Policy': 'same-origin' };
  return { status: 200, headers, html };
}

/** Keeps the page small, whatever its path. */
const deepestPath = 16;

export const unbuiltPage: Page = {
  status: 503,
  headers: { Refresh: '3', 'Retry-After': '3' },
  html: `<!doctype html>
<html lang="en">
  <meta charset="utf-8" />
  <meta name="viewport" content="width=device-width, initial-scale=1" />
  <meta name="color-scheme" content="light dark" />
  <title>Tideline</title>
  <main>
    <h1>The console is not built yet</h1>
    <p><code>npm run dev</code> or <code>npm start</code> builds it in the background, and this page then shows it.</p>
    <p>If that takes over a minute, run <code>npm run build:console</code> in Tideline's folder: it says what is wrong.</p>
  </main>
</html>
`,
};
