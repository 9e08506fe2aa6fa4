/** The part `returns`: the bytes of a device that comes back after something has happened to its site. */
import { openBrowser } from '../../../test/browser/browser.ts';
import { formatNumber } from '../../results.ts';
import { gzippedBytes, memberAt, uuidOf } from './issues.ts';
import { Line } from './line.ts';
import type { Figure, MakePart } from './part.ts';
import type { Site } from './site.ts';
import { Tab } from './tab.ts';

interface Absence {
  readonly name: string;
  readonly aim: string;
  /** How many issues get a new title. */
  readonly changes?: number;
  /** Follows these changes. */
  happen?(): unknown;
}

const fewChanges = 10;
/** More than a replica remembers. */
const importedRows = 120_000;

async function importElsewhere(site: Site, title: string): Promise<void> {
  const workspace = uuidOf('another tenant');
  const issues = Array.from({ length: importedRows }, (_, place) => ({ _id: `imported${place}`, workspace, title }));
  await site.upsert('workspaces', [{ _id: workspace }]);
  await site.upsert('issues', issues);
}

const absencesAt = (site: Site, roles: string[], rows: number): Absence[] => [
  { name: 'nothing else', aim: '' },
  { name: 'a deploy with a new field', aim: '2 %', happen: () => site.deploy('field') },
  { name: 'a deploy with a new collection', aim: 'the manifest', happen: () => site.deploy('collection') },
  { name: 'a changed read rule', aim: '2 %', happen: () => site.deploy('rule') },
  { name: 'a new role', aim: '2 %', happen: () => roles.push('finance') },
  { name: 'a new replica', aim: '2 %', happen: () => site.replaceReplica() },
  { name: "another tenant's import", aim: '2 %', happen: () => importElsewhere(site, 'Imported') },
  { name: 'a long absence', aim: '2 %', changes: rows / 100, happen: () => importElsewhere(site, 'Imported again') },
];

async function bytesOfEmptyLoad(site: Site): Promise<number> {
  using line = await Line.open(site);
  await using browser = await openBrowser();
  const tab = await Tab.open(browser, site.build);
  await tab.start(line, uuidOf('no member'));
  await tab.synced();
  return line.allBytes;
}

const kilobytes = (bytes: number) => `${formatNumber(bytes / 1_000)} kB`;

export const returns: MakePart = (issues) => ({
  title: 'Sync: a device returns',
  method: `The app is that of [a first load](#sync-a-first-load). While the page is closed, ${fewChanges} titles change. A cell has the bytes of
    the return in both directions. In brackets is what exceeds the gzipped changed rows, as a share of that release's first load.

    The rule and the role leave the member's rows the same. The import has ${formatNumber(importedRows)} issues. A long absence is such an import after 1 % of the
    member's rows have changed. The restore loses ${fewChanges} changes that the device has seen.`,
  async *measure(site) {
    yield { name: 'a first load without rows: the manifest', result: kilobytes(await bytesOfEmptyLoad(site)) };
    using line = await Line.open(site);
    await using browser = await openBrowser();
    const roles: string[] = [];
    /** @returns its bytes @throws unless so many issues have the title */
    const visit = async (title: string, count: number) => {
      const before = line.allBytes;
      await using tab = await Tab.open(browser, site.build);
      await tab.start(line, memberAt(0), roles);
      await tab.synced();
      await tab.stored();
      await tab.expectIssues(issues.length);
      await tab.expectIssues(count, { title: { eq: title } });
      return line.allBytes - before;
    };
    const retitle = (title: string, count: number) =>
      site.upsert(
        'issues',
        issues.slice(0, count).map(({ _id }) => ({ _id, title })),
      );
    const first = await visit('', 0);
    yield { name: 'a first load', result: kilobytes(first) };
    const figureOf = ({ name, aim, changes = fewChanges }: Absence, bytes: number): Figure => {
      const share = Math.max(0, bytes - gzippedBytes(issues.slice(0, changes))) / first;
      return { name: `after ${name}`, aim, result: `${kilobytes(bytes)} (${(100 * share).toFixed(2)} %)` };
    };
    for (const absence of absencesAt(site, roles, issues.length)) {
      const count = Math.floor(absence.changes ?? fewChanges);
      await retitle(`#${absence.name}`, count);
      await absence.happen?.();
      yield figureOf(absence, await visit(`#${absence.name}`, count));
    }
    await site.backUp();
    await retitle('#lost', fewChanges);
    await visit('#lost', fewChanges);
    await site.restore();
    yield figureOf({ name: 'a restore', aim: '2 %' }, await visit('#lost', 0));
  },
});
