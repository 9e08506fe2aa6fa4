/** Finds passwords and other credentials among a mutation's arguments and headers. Only their names mark them. */
import { isRecord } from '../../common/is-record.ts';

const anywhere = /(^|_)(password|passwd|passphrase|passcode)(_|\d|s?$)/;
const atEnd =
  /(^|_)(secret|pwd|pin|pin_code|t?otp|cv[cv]|(api|private|secret)_key|(access|refresh|reset)_(token|code))$/;

export function isSecretName(name: string): boolean {
  const words = name.replace(/([a-z\d])([A-Z])/g, '$1_$2').toLowerCase();
  return anywhere.test(words) || atEnd.test(words);
}

export const isSecretHeader = (name: string): boolean =>
  /(^|-)(cookie|authorization|(auth|session|id)-token)$/.test(name) || isSecretName(name.replaceAll('-', '_'));

export interface NamedValue {
  readonly name: string;
  readonly value: string | number;
}

/** The texts and numbers at any depth, each with the name of its field. An empty text hides nothing. */
export function* namedValuesIn(value: unknown, name = ''): Generator<NamedValue> {
  if (Array.isArray(value)) for (const item of value) yield* namedValuesIn(item, name);
  else if (isRecord(value)) for (const [key, member] of Object.entries(value)) yield* namedValuesIn(member, key);
  else if (typeof value === 'number' || (typeof value === 'string' && value !== '')) yield { name, value };
}

export const secretsIn = (args: unknown): readonly NamedValue[] =>
  [...namedValuesIn(args)].filter(({ name }) => isSecretName(name));
