import { isValueObject, type Value } from './value.ts';

/** Whether a form could send a value for an empty field. */
export function isBlank(value: Value | undefined): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return isValueObject(value) ? Object.keys(value).length === 0 : !value;
}
