/**
 * Reads the text of an env file, and finds each line that would not give its variable the value that it shows. Node's
 * `parseEnv` reads the values, one line at a time: given a whole file, it can lose the line after one that it skips.
 * No fault repeats a value, which may be a secret.
 */
import { parseEnv } from 'node:util';
import { variableNames } from './settings.ts';

export interface EnvLine {
  readonly name: string;
  /** Counted from 1. */
  readonly number: number;
  /** Undefined if the line has another notation than NAME=value. */
  readonly value: string | undefined;
  /** What is wrong with the line, and the remedy. */
  readonly problem: string | undefined;
}

/** A variable, whose value may span lines between quotes, or else any other line. */
const statement =
  /^[^\S\n]*(?:export +)?(?<name>[\w.-]+)[ \t]*=(?:[ \t]*(?<quote>["'`])(?<quoted>[\s\S]*?)\k<quote>)?(?<rest>.*)|^.+/gm;

/** A line that sets a variable in the notation of YAML, of a Windows shell or of a Dockerfile. */
const otherNotation = /^[^\w#;/$]*(?:export\s+|set\s+|\$env:)?(\w+)["']?(?:(\s*=|\s*:\s*\S)|\s+\S+\s*$)/;

/** Windows tools begin a file with a byte order mark, which names its encoding. */
export function decodeEnvFile(bytes: Buffer): string {
  const encodings: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };
  return new TextDecoder(encodings[bytes.toString('hex', 0, 2)]).decode(bytes);
}

export function envLinesIn(given: string): readonly EnvLine[] {
  const text = given.replaceAll(/\r\n?/g, '\n');
  const matches = [...text.matchAll(statement)];
  const names = matches.flatMap(({ groups }) => groups?.name ?? []);
  return matches.flatMap(({ 0: line, index, groups = {} }): readonly EnvLine[] => {
    const number = text.slice(0, index).split('\n').length;
    const { name } = groups;
    if (name === undefined) return inOtherNotation(line, number);
    const [value = ''] = Object.values(parseEnv(`A${line.slice(line.indexOf('='))}`));
    return [{ name, number, value, problem: problemOf(groups, names) }];
  });
}

function inOtherNotation(line: string, number: number): readonly EnvLine[] {
  const [, name, sign] = otherNotation.exec(line) ?? [];
  // Two words may also be a title.
  if (name === undefined || (sign === undefined && !variableNames.includes(name))) return [];
  return [{ name, number, value: undefined, problem: 'sets no variable: write it as NAME=value' }];
}

type Parts = Readonly<Partial<Record<'quote' | 'quoted' | 'rest', string>>>;

/** @param names of the file's variables */
function problemOf({ quote, quoted, rest = '' }: Parts, names: readonly string[]): string | undefined {
  const beforeComment = rest.replace(/\s#.*/, '').trim();
  const text = quoted ?? beforeComment;
  if (text.includes('\uFFFD')) return 'has characters of another encoding: save the file as UTF-8';
  if (quoted === undefined ? /^["'`‘“„]/.test(text) : beforeComment !== '')
    return 'has quotes that do not enclose its value: put one pair of straight quotes around it, of a kind that it lacks';
  if (quoted === undefined && text.includes('#'))
    return "has a #, which begins a comment: write the value as '…', or put a space before a comment";
  if (quote !== "'" && hasReference(text, names))
    return "refers to another variable or a command, which nothing replaces: write the value itself, or '…' to keep the $";
  if (quote === '"' && /^[a-z]:(?=\\).*\\n/i.test(text))
    return "has a path whose \\n would become a line break: write it as '…'";
  return undefined;
}

/** A `$` within a password is no reference, unless the name of one of the file's variables follows it. */
const hasReference = (text: string, names: readonly string[]): boolean =>
  /\$[{(]|^\$[A-Z_][A-Z\d_]+\b/.test(text) || names.some((name) => text.match(/(?<=\$)\w+/g)?.includes(name));

export const faultOf = ({ name, number, problem }: EnvLine, path: string): readonly string[] =>
  problem === undefined ? [] : [`${name}: line ${number} of ${path} ${problem}`];

/** The last line of each variable counts, and none if the environment gives it another value. */
export function linesInEffect(
  lines: readonly EnvLine[],
  environment: Readonly<Record<string, string | undefined>>,
): readonly EnvLine[] {
  const last = new Map(lines.map((line) => [line.name, line]));
  const isReplaced = ({ name, value }: EnvLine) => environment[name] !== undefined && environment[name] !== value;
  return lines.filter((line) => !isReplaced(line) && (line.problem !== undefined || last.get(line.name) === line));
}
