import { expect, it } from 'vitest';
import { seed } from '../../seed.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { runSitesChaos } from './chaos.ts';

it('linked sites keep every answered sale, and keep to their scopes, while links and sites fail', async () => {
  allowAnswer(503, '/');
  allowLoggedError('cut off from its site');
  const lines: string[] = [];
  const problems = await runSitesChaos({ seed, minutes: 0.2, print: (line) => lines.push(line) });
  expect(problems, lines.join('\n')).toEqual([]);
  expect(lines).toContainEqual(expect.stringMatching(/[1-9]\d* .*answered/));
}, 360_000);
