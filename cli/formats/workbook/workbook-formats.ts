/** The number formats that change what a number means: those of dates, and of codes such as 00123. */
import { attributeOf, tagsOf } from './workbook-xml.ts';

export interface Formats {
  /** The styles for the library, which knows the built-in formats but misses dates such as `yyyymmdd`. */
  readonly styles: string;
  /** The formats of codes, by the number of their style. */
  readonly codes: readonly (Code | undefined)[];
}

/** A format such as `"No. "000-00` as its prefix, in XML, and its pattern of zeros. */
export interface Code {
  readonly prefix: string;
  readonly pattern: string;
}

/** ECMA-376, part 1, 18.8.30. */
const builtIn = { general: '0', dateTime: '22' };

/** Excel takes no longer format. */
const longestFormat = 255;

/** @param xml of the styles */
export function formatsOf(xml: string): Formats {
  const [before = '', ofCells = ''] = xml.split(/<\/?(?:\w+:)?cellXfs\b/);
  const custom = new Map(
    tagsOf(before, 'numFmt').map((tag) => {
      const format = (attributeOf(tag, 'formatCode') ?? '').replace(/&quot;|&#34;/g, '"').slice(0, longestFormat);
      const id = isDate(format) ? builtIn.dateTime : builtIn.general;
      return [attributeOf(tag, 'numFmtId'), { id, code: codeOf(format) }];
    }),
  );
  const ids = tagsOf(ofCells, 'xf').map((tag) => attributeOf(tag, 'numFmtId') ?? builtIn.general);
  const styles = ids.map((id) => `<xf numFmtId="${custom.get(id)?.id ?? id}"/>`).join('');
  return {
    styles: `<styleSheet><cellXfs>${styles}</cellXfs></styleSheet>`,
    codes: ids.map((id) => custom.get(id)?.code),
  };
}

function isDate(format: string): boolean {
  const literal = /"[^"]*"|[\\_*]?&#?\w+;|[\\_*].|\[(?![hms]+\])[^\]]*\]/gi;
  const sections = format
    .replace(literal, '')
    .replace(/(s\]?)[.,]0+/gi, '$1')
    .split(';');
  return sections.some((section) => /[dmyhs]|aaa/i.test(section) && !/[0#?]|general|standard/i.test(section));
}

function codeOf(format: string): Code | undefined {
  const plain = format.replace(/^(?:\[[^\]]*\])+|_.|\\/g, '').replace(/"([- ])"/g, '$1');
  const [, quoted, letters, pattern] = /^(?:"([^"]*)"|([A-Z][A-Z-]*))?(0[-0 ]*0)(?:;|$)/.exec(plain) ?? [];
  return pattern === undefined ? undefined : { prefix: quoted ?? letters ?? '', pattern };
}

export function textOfCode({ prefix, pattern }: Code, digits: string): string {
  const left = [...digits];
  const filled = [...pattern].reverse().map((character) => (character === '0' ? (left.pop() ?? '0') : character));
  return [prefix, ...left, ...filled.reverse()].join('');
}
