/** How VitePress turns the pages that docs/manual/build.ts has collected into a website. */
import { readFileSync } from 'node:fs';
import { slug } from 'github-slugger';
import { type DefaultTheme, defineConfig, type MarkdownRenderer } from 'vitepress';
import llms from 'vitepress-plugin-llms';
import packageFile from '../../../package.json' with { type: 'json' };
import { searchOptionsFor } from '../search.ts';

/** Each part of the list of contents becomes a group. */
function sidebarOf(contents: string): DefaultTheme.SidebarItem[] {
  const [, ...parts] = contents.split(/^## /m);
  return parts.map((part, index) => ({
    text: part.slice(0, part.indexOf('\n')),
    collapsed: index > 3,
    items: [...part.matchAll(/^- \[(.+?)\]\((.+?)\.md\)/gm)].map(([, text, link]) => ({ text, link })),
  }));
}

/** Vue would evaluate `{{ … }}` in prose and in inline code. */
function keepBracesAsText({ renderer }: MarkdownRenderer): void {
  for (const name of ['text', 'code_inline']) {
    const render = renderer.rules[name];
    renderer.rules[name] = (...args) => render?.(...args).replaceAll('{{', '<span v-pre>{{</span>') ?? '';
  }
}

const sidebar = sidebarOf(readFileSync(new URL('../dist-pages/docs/README.md', import.meta.url), 'utf8'));
const parts = sidebar.map(({ text = '', items = [] }) => ({ name: text, pages: items.map(({ link = '' }) => link) }));

export default defineConfig({
  title: 'Tideline',
  description: packageFile.description,
  srcDir: 'dist-pages',
  outDir: 'dist',
  cacheDir: 'node_modules/.cache',
  ignoreDeadLinks: [/^https?:\/\/(localhost|127\.0\.0\.1)/],
  head: [['link', { rel: 'icon', href: '/logo.svg' }]],
  // The same Markdown is read on GitHub, so it has GitHub's anchors and none of VitePress's syntax.
  markdown: {
    attrs: { disable: true },
    anchor: { slugify: slug },
    config: keepBracesAsText,
    languageAlias: { caddy: 'nginx', acl: 'shellscript' },
  },
  themeConfig: {
    logo: { src: '/logo.svg', alt: '' },
    nav: [
      { text: 'Start', link: '/docs/guide/install' },
      { text: 'All pages', link: '/docs/README' },
      { text: 'Exports', link: '/reference/exports/' },
      { text: packageFile.version, link: '/docs/guide/upgrades' },
    ],
    outline: [2, 3],
    sidebar,
    search: {
      provider: 'local',
      options: { detailedView: true, miniSearch: searchOptionsFor(parts) },
    },
  },
  vite: {
    plugins: [llms({ injectLLMHint: false })],
    // The index of the search is large, and loads only when a reader searches.
    build: { chunkSizeWarningLimit: 4_000 },
  },
});
