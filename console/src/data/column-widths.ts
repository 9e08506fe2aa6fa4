/** The width of a column, from its name and its first values as the browser draws them. */
import type { FieldKind, Json, ShownField } from '../../../definitions/shown-types.ts';

const [padding, sortArrow, narrowest] = [26, 16, 72];

/** Enough to tell generated ids apart. */
const randomIdWidth = 84;

/** These cells do not show the stored text. */
const widths: Partial<Record<FieldKind, number>> = { dateTime: 150, reference: 140, attachment: 84 };

const pen = document.createElement('canvas').getContext('2d');

function measured(text: string, font: string): number {
  if (pen === null) return 7.5 * text.length;
  pen.font = font;
  return pen.measureText(text.slice(0, 100)).width;
}

const familyOf = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--mantine-font-family${name}`);

/** A name of several words may take two lines. */
function nameWidth(name: string): number {
  const [words, font] = [name.split(' ', 20), `600 12px ${familyOf('')}`];
  const brokenAt = (at: number) => [words.slice(0, at), words.slice(at)].map((line) => measured(line.join(' '), font));
  return Math.min(...words.map((_, at) => Math.max(...brokenAt(at)))) + sortArrow;
}

/** Such as a generated id, an ObjectId or a UUID. */
const isRandom = (id: Json): boolean => typeof id === 'string' && /^([a-z\d]{20,}|[a-f\d-]{36})$/i.test(id);

function valuesWidth(key: string, field: ShownField | undefined, examples: readonly Json[], isNumber: boolean): number {
  const font = key === '_id' ? `12px ${familyOf('-monospace')}` : `13px ${familyOf('')}`;
  const texts = field?.values ?? examples.map((value) => (typeof value === 'string' ? value : JSON.stringify(value)));
  if (texts.length === 0) return isNumber ? 0 : 100;
  // Cells have tabular figures, which a canvas lacks: each digit and hyphen is as wide as the widest digit.
  const sorted = texts.map((text) => measured(text.slice(0, 100).replace(/[\d-]/g, '4'), font)).sort((a, b) => a - b);
  // One long text does not widen its column. A number that is cut says nothing, and later ones may be larger.
  const usual = sorted[isNumber || field?.values ? sorted.length - 1 : Math.floor(0.9 * sorted.length)] ?? 0;
  return usual + (isNumber || field?.values || key === '_id' ? 16 : 0);
}

interface Sized {
  readonly key: string;
  readonly name: string;
  readonly field: ShownField | undefined;
  readonly isNumber: boolean;
}

/** @param examples values of the first documents that have any */
export function widthOf({ key, name, field, isNumber }: Sized, examples: readonly Json[], widest: number): number {
  if (key === '_id' && examples.length > 0 && examples.every(isRandom)) return randomIdWidth;
  const fixed = field?.of?.to === undefined ? field && widths[field.kind] : widest;
  const ofValues = fixed ?? valuesWidth(key, field, examples, isNumber) + padding;
  return Math.ceil(Math.min(widest, Math.max(narrowest, nameWidth(name) + padding, ofValues)));
}
