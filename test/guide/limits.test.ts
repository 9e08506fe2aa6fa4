/** The numbers of docs/guide/limits.md are those of the code. A comment after each number names its limit. */

import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readPage } from './pages.ts';

const page = readPage('docs/guide/limits.md');
const folder = new URL('../../common/limits/', import.meta.url);
const modules: object[] = await Promise.all(readdirSync(folder).map((name) => import(new URL(name, folder).href)));
const tables = Object.fromEntries(modules.flatMap((module) => Object.entries(module)));

/** Every other unit, such as bytes or levels, counts one. */
const factorsByUnit: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  seconds: 1_000,
  minutes: 60_000,
  hours: 3_600_000,
  days: 86_400_000,
  '%': 1 / 100,
};

it('docs/guide/limits.md gives each limit the value that it has in common/limits/', () => {
  const stated = [...page.matchAll(/(\d[\d,]*)(?: (\S+))? <!-- ([\w.]+) -->/g)].map(
    ([, digits = '', unit = '', name = '']) => ({
      name,
      value: Number(digits.replaceAll(',', '')) * (factorsByUnit[unit] ?? 1),
    }),
  );
  expect(stated).toHaveLength(page.split('<!--').length - 1);
  const limitNamed = (name: string) => name.split('.').reduce((group: unknown, key) => Object(group)[key], tables);
  expect(stated).toEqual(stated.map(({ name }) => ({ name, value: limitNamed(name) })));
});

it('each row of docs/guide/limits.md names the limit that its value comes from', () => {
  const values = [...page.matchAll(/^\| (?!Limit |-).*? \| (.*?) \|/gm)].map(([, value = '']) => value);
  expect(values).not.toEqual([]);
  expect(values.filter((value) => !value.includes('<!--'))).toEqual([]);
});
