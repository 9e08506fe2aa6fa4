/** The conditions on queries in a delta, from site format 7 on. See docs/internals/formats.md, "Deltas". */
import { documentLimits } from '../../common/limits/documents.ts';
import type { ImpliedField } from '../crdt/implied.ts';
import {
  type LoggedFilter,
  loggedFilterDepth,
  type Measure,
  type QueryCondition,
  summaryMarkDigits,
  summaryModulus,
} from '../crdt/query-conditions.ts';
import type { Value } from '../values/value.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { sharedName } from './shared-names.ts';
import { readKey, readValue, writeValue } from './value-codec.ts';

/** B1. The memory of a condition, of a part of its filter or of an implied field, without texts and values. */
const itemBytes = 128;

/** The byte of a kind is its index. */
const filterKinds = [
  ...(['and', 'or', 'not', 'certain'] as const),
  ...(['eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'contains', 'in', 'startsWith', 'exists'] as const),
];
const measureKinds = ['count', 'fields', 'documents', 'unseen'] as const;

export function writeQueryConditions(frames: ByteWriter, conditions: readonly QueryCondition[]): void {
  frames.varint(conditions.length);
  for (const { collection, filter, implied, measure, position, mark, logged, expected, isRepeated } of conditions) {
    frames.string(collection);
    writeFilter(frames, filter);
    writeImplied(frames, implied);
    frames.byte(measureKinds.indexOf(measure.kind));
    if (measure.kind === 'fields') writeStrings(frames, measure.keys);
    frames.varint(position);
    frames.hex(mark);
    frames.varint(logged);
    frames.varint(expected);
    frames.byte(Number(isRepeated));
  }
}

function writeStrings(frames: ByteWriter, strings: readonly string[]): void {
  frames.varint(strings.length);
  for (const text of strings) frames.string(text);
}

function writeFilter(frames: ByteWriter, filter: LoggedFilter): void {
  frames.byte(filterKinds.indexOf(filter.kind));
  if ('filters' in filter) {
    frames.varint(filter.filters.length);
    for (const member of filter.filters) writeFilter(frames, member);
  } else if ('filter' in filter) {
    writeFilter(frames, filter.filter);
  } else {
    writeStrings(frames, filter.path);
    writeValue(frames, filter.kind === 'in' ? filter.values : filter.value);
  }
}

function writeImplied(frames: ByteWriter, fields: readonly ImpliedField[]): void {
  frames.varint(fields.length);
  for (const { key, aliases, value, members, isSet } of fields) {
    frames.string(key);
    writeStrings(frames, aliases);
    frames.byte(Number(isSet));
    frames.byte(Number(value !== undefined));
    if (value !== undefined) writeValue(frames, value);
    writeImplied(frames, members);
  }
}

/** @throws {MalformedBytesError} */
export const readQueryConditions = (reader: ByteReader): readonly QueryCondition[] =>
  reader.list(16, () => {
    reader.spend(itemBytes);
    return {
      collection: sharedName(reader.string()),
      filter: readFilter(reader, loggedFilterDepth),
      implied: readImplied(reader, documentLimits.documentDepth),
      measure: readMeasure(reader),
      position: reader.varint(),
      mark: reader.hex(summaryMarkDigits / 2),
      logged: readSummary(reader),
      expected: readSummary(reader),
      isRepeated: readFlag(reader),
    };
  });

const readStrings = (reader: ByteReader): readonly string[] => reader.list(1, () => reader.string(), 0, 8);

/** The list of an `in`, and the list that wraps the key of an ill-formed value, each add a level. */
const readOperand = (reader: ByteReader): Value => readValue(reader, documentLimits.documentDepth + 2);

function readFilter(reader: ByteReader, levels: number): LoggedFilter {
  if (levels === 0) throw reader.malformed('a filter is too deep');
  reader.spend(itemBytes);
  const kind = filterKinds[reader.byte()];
  const readMember = () => readFilter(reader, levels - 1);
  if (kind === undefined) throw reader.malformed('a filter is of an unknown kind');
  if (kind === 'and' || kind === 'or') return { kind, filters: reader.list(2, readMember) };
  if (kind === 'not' || kind === 'certain') return { kind, filter: readMember() };
  const path = readStrings(reader);
  const value = readOperand(reader);
  if (kind !== 'in' && kind !== 'startsWith' && kind !== 'exists') return { kind, path, value };
  if (kind === 'in' && Array.isArray(value)) return { kind, path, values: value };
  if (kind === 'startsWith' && typeof value === 'string') return { kind, path, value };
  if (kind === 'exists' && typeof value === 'boolean') return { kind, path, value };
  throw reader.malformed(`a filter has a wrong operand for ${kind}`);
}

const readImplied = (reader: ByteReader, levels: number): readonly ImpliedField[] =>
  reader.list(5, () => {
    if (levels === 0) throw reader.malformed('an implied field is too deep');
    reader.spend(itemBytes);
    return {
      key: readKey(reader),
      aliases: readStrings(reader),
      isSet: readFlag(reader),
      value: readFlag(reader) ? readOperand(reader) : undefined,
      members: readImplied(reader, levels - 1),
    };
  });

function readMeasure(reader: ByteReader): Measure {
  const kind = measureKinds[reader.byte()];
  if (kind === undefined) throw reader.malformed('a summary is of an unknown kind');
  return kind === 'fields' ? { kind, keys: readStrings(reader) } : { kind };
}

function readSummary(reader: ByteReader): number {
  const summary = reader.varint();
  if (summary >= summaryModulus) throw reader.malformed('a summary is too large');
  return summary;
}

function readFlag(reader: ByteReader): boolean {
  const byte = reader.byte();
  if (byte > 1) throw reader.malformed('a flag is neither 0 nor 1');
  return byte === 1;
}
