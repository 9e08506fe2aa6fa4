/**
 * V80. The result of a shared mutation in the form that an idempotency key records: its documents, and a text for the
 * rest. No erasure reaches that record, so the text is encrypted with a secret that only the client keeps.
 */
import { createCipheriv, createHash, createHmac, randomUUID } from 'node:crypto';
import { ResultNotKeptError } from '../../common/errors.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { ResolverDocument } from './resolver-documents.ts';

interface Outline {
  readonly documents: readonly StoredDocument[];
  /** Equal texts mean equal values. */
  readonly text: string;
}

/** No field of GraphQL has this name. It holds the index of a document, or the text of a date. */
const mark = '$';

const vectorBytes = 16;

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

function isJson(value: unknown): boolean {
  if (!isObject(value)) return value == null || ['string', 'boolean'].includes(typeof value) || Number.isFinite(value);
  return [Object.prototype, Array.prototype, null].includes(Object.getPrototypeOf(value)) && !(mark in value);
}

const vectorOf = (bytes: Buffer, secret: string): Buffer =>
  createHmac('sha256', secret).update(bytes).digest().subarray(0, vectorBytes);

/** In counter mode, the same step encrypts and decrypts. */
function crypted(bytes: Buffer, secret: string, vector: Buffer): Buffer {
  const key = createHash('sha256').update(`result ${secret}`).digest();
  return createCipheriv('aes-256-ctr', key, vector).update(bytes);
}

/** @param secret undefined if the operation has no key, and so no record */
export function outlineOf(value: unknown, secret: string | undefined): Outline {
  const documents: StoredDocument[] = [];
  function replace(this: Readonly<Record<string, unknown>>, key: string): unknown {
    const member = this[key];
    if (member instanceof ResolverDocument)
      return { [mark]: documents.push(ResolverDocument.typed(member).document) - 1 };
    if (member instanceof Date) return { [mark]: member.toISOString() };
    if (!isJson(member)) throw new ResultNotKeptError();
    return member;
  }
  let json: string;
  try {
    json = JSON.stringify(value ?? null, replace);
  } catch {
    // JSON cannot hold the value. This text equals no other, and cannot be read.
    return { documents: [], text: randomUUID() };
  }
  if (secret === undefined) return { documents, text: json };
  const bytes = Buffer.from(json);
  const vector = vectorOf(bytes, secret);
  return { documents, text: Buffer.concat([vector, crypted(bytes, secret, vector)]).toString('base64url') };
}

/** @param documents those of the outline that the caller still sees @throws {ResultNotKeptError} */
export function valueFrom(text: unknown, documents: readonly ResolverDocument[], secret = ''): unknown {
  const sealed = Buffer.from(String(text), 'base64url');
  if (sealed.length < vectorBytes) throw new ResultNotKeptError();
  const vector = sealed.subarray(0, vectorBytes);
  const bytes = crypted(sealed.subarray(vectorBytes), secret, vector);
  if (!vectorOf(bytes, secret).equals(vector)) throw new ResultNotKeptError();
  return JSON.parse(bytes.toString(), (_, member: unknown) => {
    if (!isObject(member) || !(mark in member)) return member;
    const marked = member[mark];
    const value = typeof marked === 'number' ? documents[marked] : new Date(String(marked));
    if (value === undefined) throw new ResultNotKeptError();
    return value;
  });
}
