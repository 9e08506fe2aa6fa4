/** `tideline watch` in a terminal, and the table that it draws. */
import { describe, expect, it } from 'vitest';
import { tableOf } from '../../cli/client/live-table.ts';
import { openTerminal } from '../servers/terminal.ts';
import { openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';

describe('tideline watch', () => {
  it('redraws the table at each change, follows a moved row, and ends with 0 on Ctrl-C', async () => {
    await using server = await openServer();
    const write = (document: object) =>
      server.run('mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { document { _id } } }', {
        d: document,
      });
    await write({ _id: 'a', text: 'milk', rank: 1 });
    await write({ _id: 'b', text: 'bread', rank: 2 });
    const command = `node scripts/cli.js watch notes --order rank --url ${server.url}`;
    await using terminal = openTerminal(command, { cwd: root, env: { NO_COLOR: '1' } });
    await terminal.said(/( {3}a +milk +1\n {3}b +bread +2\n2 documents)/);
    await write({ _id: 'a', rank: 3 });
    await terminal.said(/( {3}b +bread +2\n↕ {2}a +milk +3\n)/);
    await write({ _id: 'c', text: 'tea', rank: 4 });
    await terminal.said(/(\+ {2}c +tea +4\n3 documents)/);
    terminal.press('Ctrl-C');
    expect(await terminal.ended).toBe(0);
  });

  it('says why the server refuses its filter', async () => {
    await using server = await openServer();
    const command = `node scripts/cli.js watch notes --where '{"nothing":1}' --url ${server.url}`;
    await using terminal = openTerminal(command, { cwd: root, env: { NO_COLOR: '1' } });

    await terminal.said(/unknown field "nothing"/);
    expect(await terminal.ended).toBe(1);
    expect(terminal.output).not.toContain('is away');
  });
});

describe('the table', () => {
  const rows = [
    { id: 'a', value: { _id: 'a', text: 'x'.repeat(50), size: { width: 2 } } },
    { id: 'b', value: { _id: 'b', text: '\u001b[2J\nclear', done: true } },
  ];

  it('cuts long values, and removes what would control the terminal', () => {
    expect(tableOf({ rows, marked: new Map([['b', 'changed']]), width: 120, isColoured: false })).toEqual([
      `   _id  text${' '.repeat(28)}  size         done`,
      `   a    ${'x'.repeat(31)}…  {"width":2}`,
      `~  b     [2J clear${' '.repeat(37)}true`,
    ]);
  });

  it('leaves out the columns that do not fit', () => {
    const [header] = tableOf({ rows, marked: new Map(), width: 30, isColoured: false });
    expect(header).toBe('   _id  size         done');
  });
});
