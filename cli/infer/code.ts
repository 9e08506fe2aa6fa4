/** Lays out TypeScript as a formatter would. */
import { printable } from '../../common/printable.ts';

/** A string of JavaScript. JSON leaves U+2028 and the marks that turn the direction of text as they are. */
export function literal(text: string): string {
  const json = printable(JSON.stringify(text));
  return text.includes("'")
    ? json
    : `'${json.slice(1, -1).replace(/\\(.)/g, (all, one) => (one === '"' ? one : all))}'`;
}

/** Source text, whose lists of parts take one line if they fit, and else a line for each part. */
export type Code = string | { readonly open: string; readonly parts: readonly Code[]; readonly close: string };

export const lineColumns = 120;

function flat(code: Code): string {
  if (typeof code === 'string') return code;
  const space = code.close === '}' ? ' ' : '';
  return `${code.open}${space}${code.parts.map(flat).join(', ')}${space}${code.close}`;
}

/** As formatters have it, the last object or list of a call begins on the call's line if all before it fits there. */
export function laidOut(code: Code, indent: string, used = indent.length): string {
  if (typeof code === 'string' || used + flat(code).length < lineColumns) return flat(code);
  const others = code.parts.slice(0, -1);
  const last = code.parts.at(-1) ?? '';
  const start = `${code.open}${others.map((part) => `${flat(part)}, `).join('')}`;
  const isHugged = code.close === ')' && !isText(last) && last.close !== ')' && !start.endsWith('}, ');
  if (isHugged && indent.length + start.length < lineColumns) return `${start}${laidOut(last, indent, lineColumns)})`;
  const lines = code.parts.map((part) => `${indent}  ${laidOut(part, `${indent}  `)},\n`);
  return `${code.open}\n${lines.join('')}${indent}${code.close}`;
}

const isText = (code: Code): code is string => typeof code === 'string';
export const objectOf = (parts: readonly Code[]): Code => ({ open: '{', parts, close: '}' });
export const named = (name: string, code: Code): Code =>
  isText(code) ? `${name}: ${code}` : { ...code, open: `${name}: ${code.open}` };
