/** Writes the results of a benchmark into results.md in its folder. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus, loadavg, totalmem } from 'node:os';
import { basename, dirname, join } from 'node:path';

const [, script = '', ...options] = process.argv;
const name = basename(dirname(script));
const page = join(dirname(script), 'results.md');

// Taken when the benchmark starts: it raises the load itself, and the checkout may change while it runs.
const [load = 0] = loadavg();
const git = (...args: readonly string[]) => execFileSync('git', args, { encoding: 'utf8' }).trim();
const commit = git('rev-parse', '--short', 'HEAD');
const isChanged = git('status', '--porcelain', '--', ':/', ':!/docs', ':!/bench/*/results.md') !== '';

/**
 * Prints the results, and replaces the section with this title, unless `--only` chose a part of the benchmark.
 * @param lines Markdown, whose headings begin at `##`
 */
export function publish(title: string, lines: readonly string[]): void {
  if (options.some((option) => option.startsWith('--only'))) printResults(title, lines);
  else publishSection(title, lines);
}

/** Prints the results, and replaces the section with this title. This is for a part that fills a section by itself. */
export function publishSection(title: string, lines: readonly string[]): void {
  const section = sectionOf(title, lines);
  console.log(section);

  const sections = readSections();
  const index = sections.findIndex((text) => text.startsWith(`## ${title}\n`));
  sections[index === -1 ? sections.length : index] = section;
  writeFileSync(page, sections.join('\n'));
}

/** Only prints the results. This is for comparisons of commits, which are out of date after the next commit. */
export function printResults(title: string, lines: readonly string[]): void {
  console.log(sectionOf(title, lines));
}

function sectionOf(title: string, lines: readonly string[]): string {
  const command = ['npm run bench --', name, ...options];
  const hardware = `${cpus().length} cores of ${cpus()[0]?.model.trim()}, ${Math.round(totalmem() / 2 ** 30)} GiB`;
  const source =
    `Measured by \`${command.join(' ')}\` at commit ${commit}${isChanged ? ' with uncommitted changes' : ''}, ` +
    `on ${hardware}, Node ${process.version}. The load average was ${load.toFixed(1)} at the start.`;
  const blocks = [
    source,
    ...lines
      .join('\n')
      .replaceAll(/^#/gm, '##')
      .trim()
      .split(/\n{2,}/),
  ];
  return `## ${title}\n\n${blocks.map(wrapped).join('\n\n')}\n`;
}

const readSections = (): string[] =>
  existsSync(page) ? readFileSync(page, 'utf8').split(/\n(?=## )/) : [`# Results of \`${name}\`\n`];

/** The cells of all lines of tables that the section with this title has now, headings included. */
export function publishedRows(title: string): readonly (readonly string[])[] {
  const section = readSections().find((text) => text.startsWith(`## ${title}\n`)) ?? '';
  return (section.match(/^\|.*\|$/gm) ?? []).map((line) =>
    line
      .slice(1, -1)
      .split('|')
      .map((cell) => cell.trim()),
  );
}

/** Wraps a paragraph at 120 columns. Tables, lists and headings stay as they are. */
function wrapped(block: string): string {
  if (/^[|#-]/.test(block)) return block;
  return block
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/(.{1,120})(?: |$)/g, '$1\n')
    .trim();
}
