/** What follows from the table of settings. With `--update`, this test writes the files that it compares. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { command } from '../../../cli/commands/serve.ts';
import { asVariable, worded } from '../../../common/errors.ts';
import { asOption } from '../../../server/config/options.ts';
import { allSettings, commonSettings, type Setting, shownDefault } from '../../../server/config/settings.ts';
import { root } from '../../tidy/source-files.ts';

it('docs/guide/configuration.md has the table of all settings', async () => {
  const path = join(root, 'docs/guide/configuration.md');
  const rows = allSettings.map((setting) => {
    const { variable, help, see } = setting;
    const link = see === undefined ? '' : ` See [${see.replace(/#.*/, '')}](${see}).`;
    return [`\`${variable}\``, shownDefault(setting) ?? 'none', worded(help, asVariable) + link];
  });

  const table = tableOf(['variable', 'default', 'meaning'], rows);

  await expect(readFileSync(path, 'utf8').replace(/^\| variable .*\n(?:\|.*\n)*/m, () => table)).toMatchFileSnapshot(
    path,
  );
});

/** In Markdown, with the columns aligned as the formatter does it. */
function tableOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = head.map(({ length }, column) => Math.max(length, ...rows.map((row) => row[column]?.length ?? 0)));
  return [head, widths.map((width) => '-'.repeat(width)), ...rows]
    .map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |\n`)
    .join('');
}

it('the type of the options has each setting that an application can give, with its description', async () => {
  const members = Object.values(commonSettings).map((setting: Setting) => {
    const standard = shownDefault(setting);
    const description = worded(setting.help, asOption) + (standard === undefined ? '' : ` Default: ${standard}.`);
    return `${commentOf(description)}  readonly ${asOption(setting.variable)}?: ${setting.kind.type} | undefined;\n`;
  });
  const head = '// Generated from settings.ts, which says how: editors show only descriptions that stand in a type.\n';

  const source = `${head}\nexport interface SettingOptions {\n${members.join('')}}\n`;

  await expect(source).toMatchFileSnapshot(join(root, 'server/config/option-types.ts'));
});

function commentOf(text: string): string {
  if (text.length <= 111) return `  /** ${text} */\n`;
  const lines = text.match(/\S.{0,114}(?= |$)/g) ?? [];
  return `  /**\n${lines.map((line) => `   * ${line}\n`).join('')}   */\n`;
}

it('`tideline serve --help` lists all settings with their defaults', () => {
  let help = '';
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();

  expect(help.match(/(?<=^ {2})[A-Z_]+/gm)).toEqual(allSettings.map(({ variable }) => variable));
  expect(help.replace(/\s+/g, ' ')).toContain('PORT The port to listen on; 0 for any free port. (default: 4000)');
});
