/** Each variable of an env file gets the value that its line shows, or the start stops. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { withEnvFiles } from '../../../server/config/env-files.ts';
import { checkSettingsFiles } from '../../../server/config/settings-file.ts';
import { temporaryFolder } from '../../replica/replicas.ts';

async function withFile<Result>(content: string | Buffer, use: (folder: string) => Result): Promise<Result> {
  await using folder = await temporaryFolder();
  await writeFile(join(folder.path, '.env'), content);
  return use(folder.path);
}

const read = (content: string | Buffer, environment = {}) =>
  withFile(content, (folder) => withEnvFiles(environment, folder));

const readByNode = (content: string | Buffer) =>
  withFile(content, (folder) => checkSettingsFiles([`--env-file=${join(folder, '.env')}`]));

const lines = ['SHOP_NAME=Café', 'PORT=1', ''];
const utf16 = () => Buffer.from(`\uFEFF${lines.join('\r\n')}`, 'utf16le');

it.each([
  ['a byte order mark', `\uFEFF${lines.join('\n')}`],
  ['UTF-16', utf16()],
  ['UTF-16 in the other byte order', utf16().swap16()],
  ['CR as the end of lines', lines.join('\r')],
  ['lines of spaces, and a title', `Our settings\n${lines.join('\n  \n')}`],
  ['a comment in Latin-1', Buffer.concat([Buffer.from('# Café\n', 'latin1'), Buffer.from(lines.join('\n'))])],
])('reads a file with %s', async (_, content) => {
  expect(await read(content)).toEqual({ SHOP_NAME: 'Café', PORT: '1' });
});

it.each([
  ["A='ab#cd'", 'ab#cd'],
  ['export A = "ab#cd" # a comment', 'ab#cd'],
  [`A=ab # Ann's comment, with \${B}`, 'ab'],
  ['A= # none', ''],
  [`A='\${B}'`, `\${B}`],
  ['A=pa$$word', 'pa$$word'],
  ['A={"b":"c"}', '{"b":"c"}'],
  ['A="one\\ntwo"', 'one\ntwo'],
  ['A="one\nB=#two"', 'one\nB=#two'],
])('reads %s as %j', async (line, value) => {
  expect(await read(line)).toEqual({ A: value });
  await readByNode(line);
});

it.each([
  ['A=hunter2#cd', 'begins a comment'],
  ['A=#hunter2', 'begins a comment'],
  [`A=\${hunter2}`, 'another variable'],
  [`A="x\${hunter2}"`, 'another variable'],
  ['A=$HUNTER2', 'another variable'],
  ['A=hunter2$PORT', 'another variable'],
  ['A=$(cat hunter2)', 'another variable'],
  ['A="hunter2', 'quotes'],
  ['A="hunter2\\"x"', 'quotes'],
  ['A=“hunter2”', 'quotes'],
  ['A="C:\\new\\hunter2"', 'line break'],
  ['A: hunter2', 'NAME=value'],
  ['$env:A="hunter2"', 'NAME=value'],
  [Buffer.from('A=hunter2é', 'latin1'), 'UTF-8'],
])('refuses %s, and does not show the value', async (line, cause) => {
  const content = Buffer.concat([Buffer.from('PORT=1\n'), Buffer.from(line)]);
  const fault = new RegExp(`^A: line 2 of (?!.*hunter2).*${cause}.*$`, 'i');

  await expect(read(content)).rejects.toThrow(fault);
  await expect(readByNode(content)).rejects.toThrow(fault);
});

it('refuses UTF-16 without a byte order mark', async () => {
  await expect(read(utf16().subarray(2))).rejects.toThrow('.env: save the file as UTF-8');
});

it('accepts a faulty line whose variable the real environment replaces', async () => {
  expect(await read(`A=\${B}`, { A: 'real' })).toEqual({ A: 'real' });
});

it("stops if node --env-file has lost one of the app's own variables", async () => {
  await expect(readByNode(utf16())).rejects.toThrow(/^SHOP_NAME: Node does not read line 1 of /);
});
