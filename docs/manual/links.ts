/** Checks the links within the built website. VitePress checks that pages exist, but not their headings. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { BrokenLinkError } from './pages.ts';

/** VitePress writes each attribute in double quotes, and escapes the quotes and brackets of text. */
const attribute = (name: string): RegExp => new RegExp(`<\\w[^<>]*? ${name}="([^"]*)"`, 'g');

const valuesOf = (name: string, html: string): readonly string[] =>
  [...html.matchAll(attribute(name))].map(([, value = '']) => value);

/** @throws {BrokenLinkError} */
export function checkLinks(folder: string): void {
  const pages = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.html'))
    .map((path) => ({ path: `/${path}`, html: readFileSync(join(folder, path), 'utf8') }));
  const anchors = new Map(pages.map(({ path, html }) => [path, new Set(valuesOf('id', html))]));

  function isBroken(link: string, page: string): boolean {
    const { protocol, pathname, hash } = new URL(link, pathToFileURL(page));
    if (protocol !== 'file:') return false;
    const target = decodeURIComponent(pathname).replace(/\/$/, '/index.html');
    if (hash === '') return !existsSync(join(folder, target));
    return !anchors.get(target)?.has(decodeURIComponent(hash.slice(1)));
  }

  const faults = pages.flatMap(({ path, html }) =>
    valuesOf('href', html)
      .filter((link) => isBroken(link, path))
      .map((link) => `${path} links to ${link}, which does not exist`),
  );
  if (faults.length > 0) throw new BrokenLinkError(faults.join('\n'));
}
