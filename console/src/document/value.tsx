/** A stored value on one line, for the cells of a table. It has no state, and draws only the value's beginning. */
import { Paperclip } from 'lucide-react';
import { memo, type ReactNode } from 'react';
import type { Json } from '../../../definitions/shown-types.ts';
import { membersOf } from './edits/editable.ts';
import type { Field } from './edits/fields.ts';
import { digitsOf, isList, isMap, marked } from './edits/json.ts';
import { Reference } from './references/reference-names.tsx';
import classes from './value.module.css';

/** More than the widest cell shows. */
const mostCharacters = 160;
export const mostItems = 6;

const localTime = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

interface ValueProps {
  /** Undefined for a field without a definition. */
  readonly field?: Field;
  /** As in `Document.value`; undefined where the document has none. */
  readonly value: Json | undefined;
}

export const Value = memo(({ field, value }: ValueProps) => (
  <span className={classes.value}>{shown(field, value)}</span>
));

const faint = (text: string) => <span className={classes.faint}>{text}</span>;

function shown(field: Field, value: Json | undefined): ReactNode {
  if (value === undefined) return field?.kind === 'counter' ? shown(field, 0) : null;
  if (value === null) return faint('null');
  if (typeof value === 'string') return shownText(field, value);
  if (typeof value === 'boolean') return <span className={value ? classes.true : classes.faint}>{String(value)}</span>;
  const digits = typeof value === 'number' ? String(value) : digitsOf(value);
  if (digits !== undefined) return <span className={classes.number}>{digits}</span>;
  if (marked(value, '$attachment') !== undefined) {
    return (
      <span className={classes.chip}>
        <Paperclip size={12} aria-hidden /> File
      </span>
    );
  }
  const items = field?.kind === 'setOf' ? membersOf(value) : isList(value) ? value : undefined;
  if (items !== undefined && !isMap(items[0])) return shownItems(field?.of, items);
  return <span className={classes.code}>{summaryOf(value, mostCharacters)}</span>;
}

const shortened = (text: string, most = mostCharacters): string =>
  text.length > most ? `${text.slice(0, most)}…` : text;

function shownText(field: Field, text: string): ReactNode {
  if (text === '') return faint('""');
  if (field?.to !== undefined) return <Reference collection={field.to} id={text} />;
  const time = field?.kind === 'dateTime' && text.endsWith('Z') ? Date.parse(text) : Number.NaN;
  if (!Number.isNaN(time)) {
    return (
      <time className={classes.number} dateTime={text} title={text}>
        {localTime.format(time)}
      </time>
    );
  }
  return <bdi className={classByKind[field?.kind ?? 'string']}>{shortened(text)}</bdi>;
}

const classByKind: Readonly<Record<string, string | undefined>> = {
  enumeration: classes.chip,
  id: classes.code,
  decimal: classes.number,
  date: classes.number,
};

function shownItems(of: Field, items: readonly Json[]): ReactNode {
  if (items.length === 0) return faint('[]');
  return (
    <>
      {items.slice(0, mostItems).map((item, index) => (
        <span key={String(index)} className={classes.chip}>
          {isList(item) ? summaryOf(item, mostCharacters / mostItems) : shown(of, item)}
        </span>
      ))}
      {items.length > mostItems && faint(`+${items.length - mostItems}`)}
    </>
  );
}

/** The beginning of a value, such as `{ width: 2, tags: ["a"] }`. */
function summaryOf(json: Json, room: number): string {
  if (typeof json === 'string') return JSON.stringify(shortened(json, room));
  if (!isList(json) && !isMap(json))
    return digitsOf(json) ?? (json !== null && typeof json === 'object' ? 'File' : String(json));
  let text = '';
  for (const [key, member] of isList(json) ? json.entries() : Object.entries(json)) {
    if (text !== '') text += ', ';
    if (text.length >= room) {
      text += '…';
      break;
    }
    if (typeof key === 'string') text += `${shortened(key, room)}: `;
    text += summaryOf(member, Math.max(0, room - text.length));
  }
  return isList(json) ? `[${text}]` : text === '' ? '{}' : `{ ${text} }`;
}
