/** The headings of a whole header, in which the meaning of a name may depend on the other names. */
import { commandLimits } from '../../../common/limits/commands.ts';
import { formatKeypath } from '../../../replica/values/keypath.ts';
import { looseName } from '../../client/fields.ts';
import { listed, shown } from '../../client/notation.ts';
import type { Reading } from '../../client/reading.ts';
import { type Heading, headingOf, jsonEnding, newNameOf, renames, textOfName } from './csv-header.ts';
import { isDate } from './csv-layout.ts';
import { isBlank, type Row } from './csv-rows.ts';

/** Undefined for a column that is left out. */
type Headings = readonly (Heading | undefined)[];

/** @throws {Error} there are too many columns, or two different names mean the same field */
export function headingsOf(header: Row, reading: Reading): Headings {
  const { line, width } = header;
  const { definition, columns } = reading;
  if (width > commandLimits.csvColumns)
    throw new Error(`line ${line}: a table may have ${commandLimits.csvColumns} columns`);
  const names = distinctNames(renamed(header, reading), reading);
  const taken = new Set(names);
  const freeName = (name: string): string => (taken.has(name) ? freeName(`${name}_`) : name);
  const written = Array.from({ length: width }, (_, at) => {
    const name = names[at] ?? '';
    if (!isBlank(name)) return headingOf(name, definition);
    return columns === undefined ? headingOf(freeName(`column${at + 1}`), definition) : undefined;
  });
  const headings = withDotsSettled(written, reading);
  checkApart(headings, line);
  return headings;
}

/** @throws {Error} `--rename` names no column, or gives two the same name */
function renamed(header: Row, { rename = [] }: Reading): Row {
  const cells = header.cells.map((cell) => newNameOf(cell, rename));
  for (const pair of rename) {
    if (!header.cells.some((cell) => renames(pair, cell)))
      throw new Error(`line ${header.line}: --rename names no column: there is no ${shown(pair.from)}`);
    if (cells.filter((cell) => cell.trim() === pair.to).length > 1)
      throw new Error(`line ${header.line}: --rename gives two columns the name ${shown(pair.to)}: choose another`);
  }
  return { ...header, cells };
}

const renaming = (line: number): string => `name all with --header ${line} and --columns a,b,c`;

/** The second `Phone` becomes `Phone2`, and the second `Q1` becomes `Q1_2`. */
function distinctNames({ line, cells }: Row, { warn }: Reading): readonly string[] {
  const names = cells.map((cell) => cell.trim());
  const taken = new Set(names.map((name) => looseName(textOfName(name))));
  const lastNumbers = new Map<string, number>();
  const numbered: string[] = [];
  for (const [at, name] of names.entries()) {
    let number = lastNumbers.get(name);
    if (number !== undefined && name !== '') {
      const stem = textOfName(name).replace(/\d$/, '$&_');
      do number += 1;
      while (taken.has(looseName(`${stem}${number}`)));
      const key = `${stem}${number}`;
      taken.add(looseName(key));
      numbered.push(key);
      names[at] = name.endsWith(jsonEnding) ? `${key}${jsonEnding}` : key;
    }
    lastNumbers.set(name, number ?? 1);
  }
  if (numbered.length > 0)
    warn?.('names', `columns that repeat a name are stored as ${listed(numbered)}: rename them, or ${renaming(line)}`);
  return names;
}

/** Decides for each name with dots that no definition explains whether it is a keypath or one key. */
function withDotsSettled(headings: Headings, { keepsDottedNames, warn }: Reading): Headings {
  const all = headings.filter((heading) => heading !== undefined);
  const names = new Set(all.map(({ name }) => name));
  // An export has this column, and puts a key with dots in brackets.
  const isExport = names.has('_id');
  const columnsByKey = new Map<string | undefined, number>();
  for (const { path } of all) columnsByKey.set(path[0], (columnsByKey.get(path[0]) ?? 0) + 1);
  const nested: string[] = [];
  const settled = headings.map((heading) => {
    if (heading === undefined || heading.field !== undefined || heading.path.length === 1) return heading;
    const text = textOfName(heading.name);
    if (text.includes('["')) return heading;
    const whole = { ...heading, path: [text.normalize()] };
    // No object can be where another column has its values. pandas and R write a second `price` as `price.1`.
    const prefixes = Array.from(text.matchAll(/\./g), ({ index }) => text.slice(0, index));
    if (prefixes.some((prefix) => names.has(prefix))) return whole;
    if (isExport) return heading;
    if (isDate(text)) return whole;
    const isAlone = columnsByKey.get(heading.path[0]) === 1;
    const isLikelyName = /\d\.\d/.test(text) || (isAlone && /^\p{Lu}|\.\d/u.test(text));
    if (!isLikelyName) return heading;
    if (keepsDottedNames) return { ...whole, needsDefinition: true };
    nested.push(text);
    return heading;
  });
  const remedy = 'to keep such a name whole, first add the definition that tideline infer proposes';
  if (nested.length > 0) warn?.('dots', `the dots of ${listed(nested)} make nested objects: ${remedy}`);
  return settled;
}

function checkApart(headings: Headings, line: number): void {
  const values = new Map<string, Heading>();
  const objects = new Map<string, Heading>();
  for (const heading of headings) {
    if (heading === undefined) continue;
    const own = formatKeypath(heading.path);
    const above = heading.path.map((_, length) => formatKeypath(heading.path.slice(0, length)));
    const other = objects.get(own) ?? [own, ...above].map((keypath) => values.get(keypath)).find(Boolean);
    if (other !== undefined) {
      const problem = `the columns ${shown(other.name)} and ${shown(heading.name)} are the same field`;
      throw new Error(`line ${line}: ${problem}: rename one, or ${renaming(line)}`);
    }
    values.set(own, heading);
    for (const keypath of above) objects.set(keypath, heading);
  }
}
