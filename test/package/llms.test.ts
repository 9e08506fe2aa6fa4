import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { partOfPage } from '../guide/pages.ts';
import { installed, installMilliseconds } from './installed.ts';

beforeAll(installed, installMilliseconds);

it('The installed package has a llms.txt, which links to each page of its manual', async () => {
  const folder = join((await installed()).modules, 'tideline');

  const text = readFileSync(join(folder, 'llms.txt'), 'utf8');

  const links = Array.from(text.matchAll(/\]\((.+?)\)/g), ([, link = '']) => link);
  expect(text).toMatch(/^# Tideline\n\n> \w/);
  expect(links).toEqual([...partOfPage.keys()]);
  expect(links.filter((link) => !existsSync(join(folder, link)))).toEqual([]);
});
