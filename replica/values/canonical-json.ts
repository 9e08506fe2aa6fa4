/** Canonical JSON: equal values have equal texts. RFC 8785, JSON Canonicalization Scheme. */
import { LongNumber } from './long-number.ts';

/** @param json from JSON.parse, and of bounded depth, as the function is recursive */
export function canonicalJson(json: unknown): string {
  if (json === null || typeof json !== 'object') return JSON.stringify(json);
  if (json instanceof LongNumber) return json.digits;
  if (Array.isArray(json)) return `[${json.map(canonicalJson).join(',')}]`;
  const members = Object.entries(json).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([key, value]) => `${JSON.stringify(key)}:${canonicalJson(value)}`).join(',')}}`;
}

/** A value as JSON carries it. A resolver may give a bigint or a date. */
export const plainJson = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (_, member) => (typeof member === 'bigint' ? String(member) : member)));
