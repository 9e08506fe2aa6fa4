/**
 * Encodes and decodes the entries of compound indexes. Neighbours mostly begin alike, so each entry is written as what
 * it adds to the one before. docs/internals/codec.md, section "Indexes".
 */
import { limits } from '../../common/limits.ts';
import { codeUnitAt } from '../values/code-units.ts';
import type { Value } from '../values/value.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readValue, writeValue } from './value-codec.ts';

/** It has a hole where a document lacks a field. */
export type Tuple = readonly Value[];

/** The first number of a key has four bits for how many fields it shares. */
export const longestTuple = 15;
const sharedFields = 15;
const continuesText = 16;
/** The bit of the first field that is not shared, if it is missing. The bits of further fields follow. */
const firstIsMissing = 32;

/** A shorter beginning is not worth joining two strings for. */
const leastSharedUnits = 4;

export class TupleWriter {
  readonly #writer: ByteWriter;
  #key: Tuple | undefined;
  #id = '';

  constructor(writer: ByteWriter) {
    this.#writer = writer;
  }

  id(id: string): void {
    this.#text(id, sharedUnits(this.#id, id));
    this.#id = id;
  }

  key(key: Tuple): void {
    const last = this.#key;
    this.#key = key;
    let shared = 0;
    while (last !== undefined && shared < key.length && key[shared] === last[shared]) shared += 1;
    const was = last?.[shared];
    const is = key[shared];
    const units = typeof was === 'string' && typeof is === 'string' ? sharedUnits(was, is) : 0;
    let head = shared + (units > 0 ? continuesText : 0);
    for (let place = shared; place < key.length; place += 1)
      if (key[place] === undefined) head += firstIsMissing << (place - shared);
    this.#writer.varint(head);
    for (let place = shared; place < key.length; place += 1) {
      const value = key[place];
      if (place === shared && units > 0 && typeof value === 'string') this.#text(value, units);
      else if (value !== undefined) writeValue(this.#writer, value);
    }
  }

  #text(text: string, units: number): void {
    this.#writer.varint(units);
    this.#writer.text(units === 0 ? text : text.slice(units));
  }
}

export class TupleReader {
  readonly #reader: ByteReader;
  readonly #length: number;
  #key: Tuple | undefined;
  #id = '';

  constructor(reader: ByteReader, length: number) {
    if (length === 0 || length > longestTuple) throw reader.malformed(`keys have ${length} fields`);
    this.#reader = reader;
    this.#length = length;
  }

  id(): string {
    this.#id = this.#text(this.#id);
    return this.#id;
  }

  key(): Tuple {
    const last = this.#key;
    const head = this.#reader.varint();
    const shared = head & sharedFields;
    if (shared > (last?.length ?? 0)) throw this.#reader.malformed('a key shares fields that the one before lacks');
    if (shared === last?.length) return last;
    const key = Array<Value>(this.#length);
    for (let place = 0; place < key.length; place += 1) {
      const value = place < shared ? last?.[place] : this.#field(head, place - shared, last?.[place]);
      if (value !== undefined) key[place] = value;
    }
    this.#key = key;
    return key;
  }

  /** @param rank among the fields that are not shared */
  #field(head: number, rank: number, was: Value | undefined): Value | undefined {
    if ((head & (firstIsMissing << rank)) !== 0) return undefined;
    if (rank > 0 || (head & continuesText) === 0) return readValue(this.#reader, limits.documentDepth);
    return this.#text(typeof was === 'string' ? was : '');
  }

  #text(was: string): string {
    const units = this.#reader.varint();
    if (units > was.length) throw this.#reader.malformed('a text shares more than the one before has');
    const rest = this.#reader.rareText();
    return units === 0 ? rest : was.slice(0, units) + rest;
  }
}

/** It never ends within a surrogate pair, whose second half has no UTF-8 of its own. */
function sharedUnits(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length);
  let units = 0;
  while (units < shorter && codeUnitAt(a, units) === codeUnitAt(b, units)) units += 1;
  if (units > 0 && (codeUnitAt(a, units - 1) & 0xfc00) === 0xd800) units -= 1;
  return units < leastSharedUnits ? 0 : units;
}
