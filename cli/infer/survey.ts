/**
 * Looks at all documents of a collection, as they are stored without a definition, and finds the narrowest kinds that
 * read each value back. It keeps no documents: each value only rules kinds out.
 */
import { limits } from '../../common/limits.ts';
import { isFieldKey } from '../../definitions/names.ts';
import { decimalFrom, decimalKey, isDecimal } from '../../replica/values/decimal.ts';
import { dayFrom, instantFrom } from '../../replica/values/times.ts';
import { digitsOf } from '../client/exact-json.ts';
import { looseName } from '../client/fields.ts';
import { shown } from '../client/notation.ts';
import type { Document, DocumentFile } from '../client/reading.ts';
import { isRecord } from '../client/server.ts';
import { utf8Length } from '../formats/bytes.ts';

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
}

/** `digits` is a decimal that is stored as a text. It is another kind than the decimal of numbers, which are not. */
type Kind = ProposedField['kind'] | 'digits';

/** Whether a double prints another number than this decimal. */
const isLostInDouble = (decimal: string): boolean =>
  decimalKey(decimal) !== decimalKey(decimalFrom(String(Number(decimal))) ?? '');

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

/** An instant with an offset stays text, because the API would show it in UTC. */
const utcInstant = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,3})?Z$/;
export const enumerationValue = /^(?!(?:true|false|null)$)[A-Za-z]\w{0,39}$/;

function kindsOfText(text: string): readonly Kind[] {
  if (enumerationValue.test(text)) return ['enumeration', 'string'];
  if (isDecimal(text)) return ['digits', 'string'];
  if (text.length === 10 && dayFrom(text) === text) return ['date', 'string'];
  const isInstant = utcInstant.test(text) && instantFrom(text)?.startsWith(text.slice(0, -1));
  return isInstant ? ['dateTime', 'string'] : ['string'];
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
  /** Of the values other than null. */
  count = 0;
  /** Undefined until there is a value. */
  #kinds: readonly Kind[] | undefined;
  readonly #texts = new Set<string>();
  #hasLongFraction = false;
  #items: Shape | undefined;
  /** The members that the whole collection may still get. */
  readonly #room: { left: number };

  constructor(room: { left: number }) {
    this.#room = room;
  }

  /** Undefined if there is no room for another. */
  member(key: string): Shape | undefined {
    if (!this.members.has(key) && this.#room.left > 0) {
      this.#room.left -= 1;
      this.members.set(key, new Shape(this.#room));
    }
    return this.members.get(key);
  }

  see(value: unknown): void {
    // An empty cell in quotes is a value only in a column of texts.
    if (value === null || (value === '' && this.isCell)) return;
    this.count += 1;
    if (this.#kinds?.length === 0) return;
    const own = kindsOf(value, this.isCell);
    this.#kinds = this.#kinds?.filter((kind) => own.includes(kind)) ?? own;
    const [best] = this.#kinds;
    if (best === 'enumeration' && this.#texts.add(String(value)).size > limits.infer.enumerationValues)
      this.#kinds = ['string'];
    else if (best === 'digits') this.#hasLongFraction ||= String(value).includes('.') && isLostInDouble(String(value));
    else if (best === 'list' && Array.isArray(value)) {
      this.#items ??= new Shape(this.#room);
      for (const item of value) this.#items.see(item);
    } else if (best === 'map' && isRecord(value)) this.#seeMembers(value);
  }

  #seeMembers(object: Document): void {
    for (const [key, value] of Object.entries(object)) {
      const member = this.member(key);
      if (member !== undefined && this.members.size <= limits.infer.mapFields) member.see(value);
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

  #field(): ProposedField {
    const [kind = 'json'] = this.#kinds ?? [this.members.size > 0 ? 'map' : this.isCell ? 'string' : 'json'];
    switch (kind) {
      case 'enumeration': {
        const { size } = this.#texts;
        const isChoice = size > 1 && this.count >= size * limits.infer.enumerationRepeats;
        return isChoice ? { kind, values: [...this.#texts].sort() } : { kind: 'string' };
      }
      case 'digits':
        return { kind: this.#hasLongFraction ? 'decimal' : 'string' };
      case 'list':
        return { kind, of: (this.#items ?? new Shape(this.#room)).#field() };
      case 'map':
        return this.members.size > 0 ? { kind, fields: this.fields() } : { kind: 'json' };
      default:
        return { kind };
    }
  }
}

/** A column that may identify its rows, until two rows prove that it does not. */
class IdCandidate {
  readonly key: string;
  readonly #ids = new Set<string>();
  /** Whether its name says so. Otherwise it is the first column, and must have codes such as `JFK`. */
  readonly #isNamed: boolean;

  constructor(key: string, isNamed: boolean) {
    this.key = key;
    this.#isNamed = isNamed;
  }

  get isLikely(): boolean {
    return this.#isNamed || this.#ids.size >= limits.infer.unnamedIds;
  }

  /** @returns whether it still may */
  see(value: unknown): boolean {
    const isCode = typeof value === 'string' && /^\S+$/.test(value) && !/^\d{4}-\d\d/.test(value);
    const id = isCode ? value : Number.isSafeInteger(value) ? String(value) : digitsOf(value);
    if (id === undefined || !(isCode || this.#isNamed) || utf8Length(id) > limits.idBytes) return false;
    return this.#ids.size < limits.importIdsKept && !this.#ids.has(id) && this.#ids.add(id).has(id);
  }
}

function idCandidates(keys: readonly string[]): readonly IdCandidate[] {
  // Any shell and any table takes these after --id.
  const isTypable = (key: string) => /^[\p{L}\p{N}][\p{L}\p{M}\p{N}_ -]*$/u.test(key);
  const [first = ''] = keys;
  const named = keys.find((key) => /^(?:id|uuid|guid)$/.test(looseName(key)));
  const isFirstNamed = /(?:^|[\s_-])(?:id|key|code|sku)$/i.test(first) || /[a-z](?:Id|ID)$/.test(first);
  return [
    ...(named === undefined ? [] : [new IdCandidate(named, true)]),
    ...(first === named ? [] : [new IdCandidate(first, isFirstNamed)]),
  ].filter(({ key }) => isTypable(key) && !keys.includes('_id'));
}

export class Survey {
  readonly #root = new Shape({ left: limits.infer.fields });
  readonly #warn: (topic: string, message: string) => void;
  /** Undefined until the first document. */
  #ids: readonly IdCandidate[] | undefined;

  /** @param columns of a table, which become fields in their order, also if they are empty */
  constructor(warn: (topic: string, message: string) => void, columns: DocumentFile['headings'] = []) {
    this.#warn = warn;
    for (const { path, isJson } of columns) {
      const [key = '', ...below] = path;
      const shape = below.reduce((above, inner) => above?.member(inner), this.#field(key));
      if (shape !== undefined) shape.isCell = !isJson;
    }
  }

  /** @throws {Error} the documents have too many keys */
  see(document: Document): void {
    this.#root.count += 1;
    for (const [key, value] of Object.entries(document)) this.#field(key)?.see(value);
    this.#ids ??= idCandidates([...this.#root.members.keys()]);
    this.#ids = '_id' in document ? [] : this.#ids.filter((id) => id.see(document[id.key]));
  }

  /** @throws {Error} there is no field */
  proposal(): Proposal {
    const fields = this.#root.fields();
    if (fields.length === 0) throw new Error('there is no document with a field, so there is nothing to define');
    return { fields, idField: this.#ids?.find(({ isLikely }) => isLikely)?.key };
  }

  #field(key: string): Shape | undefined {
    if (key === '_id') return undefined;
    if (!isFieldKey(key)) return void this.#warn('key', `${shown(key)} cannot be the key of a field: rename it`);
    const shape = this.#root.member(key);
    if (shape !== undefined) return shape;
    throw new Error(`the documents have more than ${limits.infer.fields} keys: keys that are data belong in an object`);
  }
}
