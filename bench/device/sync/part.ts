/** A part of the benchmark that measures this checkout beside the former release, and holds both against aims. */
import { printResults } from '../../publish.ts';
import { markdownTable } from '../../table.ts';
import type { Issue } from '../lists.ts';
import { openBuild, release } from './builds.ts';
import { issuesOf } from './issues.ts';
import { Site } from './site.ts';

export interface Figure {
  readonly name: string;
  readonly aim?: string;
  readonly result: string;
}

export interface Part {
  readonly title: string;
  readonly method: string;
  /** The release is measured first. */
  measure(site: Site): AsyncIterable<Figure>;
}

export type IsChosen = (name: string) => boolean;
export type MakePart = (issues: Issue[], isChosen: IsChosen) => Part | Promise<Part>;

const titles = { release: `release ${release}`, client: '`tideline/client`' };

export async function runPart(make: MakePart, rows: number, isChosen: IsChosen): Promise<void> {
  const issues = issuesOf(rows);
  const part = await make(issues, isChosen);
  const names = (['release', 'client'] as const).filter(isChosen);
  const cellsByName = new Map<string, string[]>();
  for (const buildName of names) {
    await using build = await openBuild(buildName);
    await using site = await Site.open(build, issues);
    for await (const { name, aim = '', result } of part.measure(site)) {
      console.error(`${buildName}: ${name}: ${result}`);
      cellsByName.set(name, [...(cellsByName.get(name) ?? [name, aim]), result]);
    }
  }
  const head = [`${rows.toLocaleString('en-US')} rows`, 'aim', ...names.map((name) => titles[name])];
  printResults(part.title, [markdownTable([head, ...cellsByName.values()]), part.method]);
}
