/** The result of a shared mutation as an idempotency key records it: its documents, and JSON for the rest. */
import { ResultNotKeptError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { ResolverDocument } from './resolver-documents.ts';

interface Outline {
  readonly documents: readonly StoredDocument[];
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
  const documents: StoredDocument[] = [];
  function replace(this: Readonly<Record<string, unknown>>, key: string): unknown {
    const member = this[key];
    if (member instanceof ResolverDocument)
      return { [mark]: documents.push(ResolverDocument.typed(member).document) - 1 };
    if (member instanceof Date) return { [mark]: member.toISOString() };
    if (!isJson(member)) throw new ResultNotKeptError();
    return member;
  }
  try {
    return { documents, json: JSON.stringify(value ?? null, replace) };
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
