/** Hooks compare values by their content, as each render may bring new objects. */
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { jsonFieldsOf } from '../connection/json.ts';

/** Of a value that JSON cannot hold, the reason. */
export function contentOf(value: unknown): string {
  try {
    return canonicalJson(jsonFieldsOf({ value }, []));
  } catch (error) {
    return String(error);
  }
}
