/** Issues that compress as real issues do: random ids, and English text. Each run has the same. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { Random } from '../../../test/simulation/random.ts';
import { root } from '../../app/tideline.ts';
import { revisionOf } from '../../releases.ts';
import type { Issue } from '../lists.ts';
import { release } from './builds.ts';

export const uuidOf = (name: string): string =>
  createHash('md5')
    .update(name)
    .digest('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

export const workspace = uuidOf('workspace');
export const memberAt = (place: number): string => uuidOf(`member ${place}`);
const members = 30;

export const gzippedBytes = (rows: readonly object[]): number => gzipSync(JSON.stringify(rows)).length;

/** A Markov chain over the prose of the release's guide: each word is followed by a word that follows it there. */
function writerOf(random: Random): (length: number) => string {
  const prose = execFileSync('git', ['grep', '-h', '^[A-Z][a-z]* ', revisionOf(release), '--', 'docs/guide'], {
    cwd: root,
  });
  const words = String(prose)
    .split(/\s+/)
    .filter((word) => /^[a-z]+[.,]?$/i.test(word));
  const followersByWord = new Map(words.map((word): [string, string[]] => [word, []]));
  for (const [place, word] of words.entries()) followersByWord.get(words.at(place - 1) ?? '')?.push(word);
  return (length) => {
    const text: string[] = [];
    while (text.length < length) text.push(random.pick(followersByWord.get(text.at(-1) ?? '') ?? words));
    return text.join(' ');
  };
}

export function issuesOf(count: number): Issue[] {
  const random = new Random(1);
  const write = writerOf(random);
  return Array.from({ length: count }, (_, place) => ({
    _id: uuidOf(`issue ${place}`),
    workspace,
    title: write(4 + random.below(7)),
    description: write(random.below(70)),
    status: random.pick(['BACKLOG', 'TODO', 'STARTED', 'DONE']),
    priority: random.pick(['LOW', 'MEDIUM', 'HIGH']),
    project: uuidOf(`project ${random.below(50)}`),
    assignee: memberAt(random.below(members)),
    label: random.pick(['bug', 'feature', 'design', 'support', 'security']),
    rank: random.below(36 ** 5).toString(36),
    due: new Date(Date.UTC(2030, 0, random.below(700))).toISOString(),
  }));
}

export const tablesOf = (issues: Issue[]) => ({
  workspaces: () => [{ _id: workspace, name: 'Harbour' }],
  memberships: () =>
    Array.from({ length: members }, (_, place) => ({ _id: uuidOf(`seat ${place}`), workspace, user: memberAt(place) })),
  issues: () => issues,
});
