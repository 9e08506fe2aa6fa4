/**
 * Looks at all documents of a collection, as they are stored without a definition, and finds the narrowest kinds that
 * read each value back. It keeps no documents: each value only rules kinds out.
 */

import { isRecord } from '../../common/is-record.ts';
import { inferLimits } from '../../common/limits/commands.ts';
import { isFieldKey } from '../../definitions/names.ts';
import { decimalFrom, isDecimal } from '../../replica/values/decimal.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { dayFrom, instantFrom } from '../../replica/values/times.ts';
import { digitsOf, isLostInDouble } from '../client/exact-json.ts';
import { type Notation, shown } from '../client/notation.ts';
import type { Document, FileColumn } from '../client/reading.ts';
import { CellForms } from './cell-forms.ts';
import { CountedTimes } from './counted-times.ts';
import { type IdCandidate, idCandidates } from './id-candidates.ts';
import { Spellings } from './spellings.ts';

export const plainKinds = [
  ...(['boolean', 'int', 'int64', 'uint64', 'float', 'decimal'] as const),
  ...(['date', 'dateTime', 'string', 'attachment', 'json'] as const),
];

/** By the keys under which documents store them. A list keeps their order, and takes any key. */
export type ProposedFields = readonly (readonly [key: string, field: ProposedField])[];

/** None is required: that no row of one file lacks a value says little about later writes. */
export type ProposedField =
  | { readonly kind: (typeof plainKinds)[number] }
  | { readonly kind: 'enumeration'; readonly values: readonly string[] }
  | { readonly kind: 'list'; readonly of: ProposedField }
  | { readonly kind: 'map'; readonly fields: ProposedFields };

export interface Proposal {
  readonly fields: ProposedFields;
  /** The key whose values can be the `_id`s: each document has another one. */
  readonly idField: string | undefined;
  /** Without `idField`: a key whose values name the rows of this file, such as countries or days. The user decides. */
  readonly offeredId: string | undefined;
  /** The keys whose values fit their fields only if the definition is there before the import. */
  readonly convertedKeys: readonly string[];
}

export type Warn = NonNullable<Notation['warn']>;

/** A field of a file whose values are all texts. */
export interface TextField {
  readonly path: Path;
  readonly spellings: Spellings;
  readonly staysText: boolean;
  /** Whether its kind does not read the texts as they are. */
  readonly isConverted: boolean;
}

/** `digits` is a decimal that is stored as a text. It is another kind than the decimal of numbers, which are not. */
type Kind = ProposedField['kind'] | 'digits';

/** @param isCell whether it is a cell of a table, in which the last zero of `12.50` is meant */
function kindsOfNumber(text: string, isCell: boolean): readonly Kind[] {
  const decimal = decimalFrom(text);
  if (decimal === undefined) return [];
  if (!/^(?:0|-?[1-9]\d*)$/.test(text))
    return (isCell && /\.\d+0$/.test(text)) || isLostInDouble(decimal) ? ['decimal'] : ['float', 'decimal'];
  const integer = BigInt(text);
  const fits = {
    int: BigInt.asIntN(32, integer) === integer,
    int64: BigInt.asIntN(64, integer) === integer,
    uint64: BigInt.asUintN(64, integer) === integer,
    float: Number.isSafeInteger(Number(text)),
    decimal: true,
  };
  return plainKinds.filter((kind) => Reflect.get(fits, kind));
}

export const enumerationValue = /^(?!(?:true|false|null)$)[A-Za-z]\w{0,39}$/;

function kindsOfText(text: string): readonly Kind[] {
  if (enumerationValue.test(text)) return ['enumeration', 'string'];
  if (isDecimal(text)) return ['digits', 'string'];
  if (text.length === 10 && dayFrom(text) === text) return ['date', 'string'];
  return instantFrom(text) === undefined ? ['string'] : ['dateTime', 'string'];
}

/** The kinds that read a value back, the best first. `json` reads any. */
function kindsOf(value: unknown, isCell: boolean): readonly Kind[] {
  if (typeof value === 'string') return kindsOfText(value);
  if (typeof value === 'boolean') return ['boolean'];
  if (typeof value === 'number')
    return Number.isSafeInteger(value) ? kindsOfNumber(String(value), false) : ['float', 'decimal'];
  if (Array.isArray(value)) return value.includes(null) ? [] : ['list'];
  if (!isRecord(value)) return [];
  const keys = Object.keys(value);
  const digits = digitsOf(value) ?? (keys.length === 1 ? value.$number : undefined);
  if (typeof digits === 'string') return kindsOfNumber(digits, isCell);
  if (keys.join() === '$attachment') return ['attachment'];
  // A typed write of one member that begins with $ would be taken for a tag such as $int64.
  return keys.every((key) => isFieldKey(key) && !key.startsWith('$')) ? ['map'] : [];
}

/** What the values at one keypath have in common. */
class Shape {
  readonly members = new Map<string, Shape>();
  isCell = false;
  holdsText = false;
  /** Of the values other than null. */
  count = 0;
  /** Undefined until there is a value. */
  #kinds: readonly Kind[] | undefined;
  readonly #texts = new Set<string>();
  #hasLongFraction = false;
  #items: Shape | undefined;
  /** The members that the whole collection may still get. */
  readonly #room: { left: number };
  readonly #notation: Notation | undefined;
  #spellings: Spellings | undefined;
  readonly #cellForms = new CellForms();
  readonly #countedTimes = new CountedTimes();

  constructor(room: { left: number }, notation: Notation | undefined) {
    this.#room = room;
    this.#notation = notation;
  }

  /** Undefined if there is no room for another. */
  member(key: string): Shape | undefined {
    if (!this.members.has(key) && this.#room.left > 0) {
      this.#room.left -= 1;
      this.members.set(key, new Shape(this.#room, this.#notation));
    }
    return this.members.get(key);
  }

  see(value: unknown, place: string): void {
    // An empty cell in quotes is a value only in a column of texts.
    if (value === null || (value === '' && this.isCell)) return;
    this.count += 1;
    if (this.#kinds?.length === 0) return;
    const own = kindsOf(value, this.isCell);
    this.#kinds = this.#kinds?.filter((kind) => own.includes(kind)) ?? own;
    if (typeof value === 'string' && this.#notation !== undefined && !this.holdsText) {
      this.#spellings ??= new Spellings(this.#notation, this.isCell);
      this.#spellings.see(value, place);
      if (this.isCell) this.#cellForms.see(value);
    }
    if (this.#notation !== undefined && own.includes('decimal'))
      this.#countedTimes.see(Number(isRecord(value) ? value.$number : value), place);
    const [best] = this.#kinds;
    if (best === 'enumeration' && this.#texts.add(String(value)).size > inferLimits.enumerationValues)
      this.#kinds = ['string'];
    else if (best === 'digits') this.#hasLongFraction ||= String(value).includes('.') && isLostInDouble(String(value));
    else if (best === 'list' && Array.isArray(value)) {
      this.#items ??= new Shape(this.#room, this.#notation);
      for (const item of value) this.#items.see(item, place);
    } else if (best === 'map' && isRecord(value)) this.#seeMembers(value, place);
  }

  #seeMembers(object: Document, place: string): void {
    for (const [key, value] of Object.entries(object)) {
      const member = this.member(key);
      if (member !== undefined && this.members.size <= inferLimits.mapFields) member.see(value, place);
      else {
        // Its keys are data.
        this.#room.left += this.members.size;
        this.members.clear();
        this.#kinds = [];
        return;
      }
    }
  }

  fields(): ProposedFields {
    return [...this.members].map(([key, member]) => [key, member.#field()]);
  }

  /** This field, or those within it. */
  *textFields(path: Path): Generator<TextField> {
    const [best = 'json'] = this.#kinds ?? ['map'];
    if (best === 'map') for (const [key, member] of this.members) yield* member.textFields([...path, key]);
    if (best === 'list' && this.#items !== undefined) yield* this.#items.textFields(path);
    const mayBeConverted = best === 'string' || best === 'dateTime' || this.#cellForms.field !== undefined;
    if (this.#spellings === undefined || !mayBeConverted) return;
    const { kind } = this.#field();
    yield { path, spellings: this.#spellings, staysText: kind === 'string', isConverted: kind !== best };
  }

  /** The warnings of numbers that may be dates, in this field or those within it. */
  *possibleDates(path: Path): Generator<string> {
    for (const [key, member] of this.members) yield* member.possibleDates([...path, key]);
    const warning = this.#countedTimes.warningFor(path.join('.'));
    if (warning !== undefined && this.#kinds?.includes('decimal')) yield warning;
  }

  #field(): ProposedField {
    const [kind = 'json'] = this.#kinds ?? [this.members.size > 0 ? 'map' : this.isCell ? 'string' : 'json'];
    const spelled = this.#kinds?.includes('string') ? this.#cellForms.field : undefined;
    if (spelled !== undefined) return spelled;
    switch (kind) {
      case 'enumeration': {
        const { size } = this.#texts;
        const isChoice = size > 1 && this.count >= size * inferLimits.enumerationRepeats;
        return isChoice ? { kind, values: [...this.#texts].sort() } : { kind: 'string' };
      }
      case 'string':
        return { kind: this.#spellings?.kind ?? kind };
      case 'date':
      case 'dateTime':
        return { kind: this.holdsText ? 'string' : kind };
      case 'digits':
        return { kind: this.#hasLongFraction ? 'decimal' : 'string' };
      case 'list':
        return { kind, of: (this.#items ?? new Shape(this.#room, this.#notation)).#field() };
      case 'map':
        return this.members.size > 0 ? { kind, fields: this.fields() } : { kind: 'json' };
      default:
        return { kind };
    }
  }
}

export class Survey {
  readonly #root: Shape;
  readonly #warn: Warn;
  readonly #columns: readonly FileColumn[];
  /** Undefined until the first document. */
  #ids: readonly IdCandidate[] | undefined;

  /**
   * @param notation of a file; undefined for stored documents, whose texts no import converts
   * @param columns of a table, which become fields in their order, also if they are empty
   */
  constructor(warn: Warn, notation?: Notation, columns: readonly FileColumn[] = []) {
    this.#root = new Shape({ left: inferLimits.fields }, notation);
    this.#warn = warn;
    this.#columns = columns;
    for (const { path, isJson, holdsText } of columns) {
      const [key = '', ...below] = path;
      const shape = below.reduce((above, inner) => above?.member(inner), this.#field(key));
      if (shape === undefined) continue;
      shape.isCell = !isJson;
      shape.holdsText = holdsText;
    }
  }

  /** @param place in the file, such as `line 7` @throws {Error} the documents have too many keys */
  see(document: Document, place = ''): void {
    this.#root.count += 1;
    for (const [key, value] of Object.entries(document)) this.#field(key)?.see(value, place);
    this.#ids ??= idCandidates([...this.#root.members.keys()]);
    this.#ids = '_id' in document ? [] : this.#ids.filter((id) => id.see(document[id.key]));
  }

  fields(): ProposedFields {
    return this.#root.fields();
  }

  /** The fields whose texts an import must convert. */
  conversions(): readonly TextField[] {
    return [...this.#root.textFields([])].filter(({ isConverted }) => isConverted);
  }

  /** Also warns of what keeps a field text, and of what its kind drops. @throws {Error} there is no field */
  proposal(): Proposal {
    const fields = this.fields();
    if (fields.length === 0) throw new Error('there is no document with a field, so there is nothing to define');
    for (const { path, spellings, staysText } of this.#root.textFields([])) {
      const name = path.join('.');
      const messages = staysText
        ? spellings.obstacles.map((obstacle) => `${name} stays text: ${obstacle}`)
        : spellings.losses.map((loss) => `${name}: ${loss}`);
      for (const message of messages) this.#warn(message, message);
    }
    for (const message of this.#root.possibleDates([])) this.#warn(message, message);
    const converted = [...this.conversions(), ...this.#columns.filter(({ needsDefinition }) => needsDefinition)];
    const convertedKeys = [...new Set(converted.map(({ path }) => path.join('.')))];
    const idField = this.#ids?.find(({ key, isLikely }) => isLikely && !convertedKeys.includes(key))?.key;
    // Two spellings may be one instant or one amount.
    const names = new Set(fields.flatMap(([key, { kind }]) => (kind === 'string' || kind === 'date' ? key : [])));
    const offeredId = idField === undefined ? this.#ids?.find(({ key }) => names.has(key))?.key : undefined;
    return { fields, idField, offeredId, convertedKeys };
  }

  #field(key: string): Shape | undefined {
    if (key === '_id') return undefined;
    if (!isFieldKey(key)) return void this.#warn('key', `${shown(key)} cannot be the key of a field: rename it`);
    const shape = this.#root.member(key);
    if (shape !== undefined) return shape;
    throw new Error(`the documents have more than ${inferLimits.fields} keys: keys that are data belong in an object`);
  }
}
