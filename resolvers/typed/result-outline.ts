/** The result of a shared mutation as an idempotency key records it: its documents, and JSON for the rest. */
import { ResultNotKeptError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { ResolverDocument } from './resolver-documents.ts';

export interface Outline {
  readonly documents: readonly ResolverDocument[];
  /** Undefined if JSON cannot hold the value. */
  readonly json: string | undefined;
}

/** No field of GraphQL has this name. It holds the index of a document, or the text of a date. */
const mark = '$';

function isJson(value: unknown): boolean {
  if (typeof value !== 'object' || value === null)
    return value == null || ['string', 'boolean'].includes(typeof value) || Number.isFinite(value);
  return [Object.prototype, Array.prototype, null].includes(Object.getPrototypeOf(value)) && !(mark in value);
}

export function outlineOf(value: unknown): Outline {
  const documents: ResolverDocument[] = [];
  // JSON.stringify would call a document's `toJSON` first, and each field that this reads would become a check.
  const outlined = (member: unknown): unknown => {
    if (member instanceof ResolverDocument) return { [mark]: documents.push(member) - 1 };
    if (member instanceof Date) return { [mark]: member.toISOString() };
    if (!isJson(member)) throw new ResultNotKeptError();
    if (Array.isArray(member)) return member.map(outlined);
    if (!isRecord(member)) return member;
    return Object.fromEntries(Object.entries(member).map(([key, inner]) => [key, outlined(inner)]));
  };
  try {
    return { documents, json: JSON.stringify(outlined(value ?? null)) };
  } catch {
    return { documents: [], json: undefined };
  }
}

/** @param documents those of the outline that the caller still sees @throws {ResultNotKeptError} */
export function valueFrom(json: string | undefined, documents: readonly ResolverDocument[]): unknown {
  if (json === undefined) throw new ResultNotKeptError();
  return JSON.parse(json, (_, member: unknown) => {
    if (!isRecord(member) || !(mark in member)) return member;
    const marked = member[mark];
    const value = typeof marked === 'number' ? documents[marked] : new Date(String(marked));
    if (value === undefined) throw new ResultNotKeptError();
    return value;
  });
}
