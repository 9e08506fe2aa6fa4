/** Reads from the value of a custom mutation whether it has done its work, by the conventions of GraphQL payloads. */
import { isRecord } from '../common/is-record.ts';

/**
 * - `failure`: the value says so, whatever the resolver has written.
 * - `negative`: `false`, or `null` in place of an object. After a write that can be a state, as of a toggle.
 * - `nothing`: `null` in place of a scalar, as from a resolver that never returns a value.
 * - `unclear`: only the app knows what the value means.
 */
export type ReportedOutcome = 'success' | 'failure' | 'negative' | 'nothing' | 'unclear';

const flags = ['ok', 'success', 'successful'];
const problems = ['error', 'errors', 'userErrors'];

const isDocument = (value: unknown): boolean => isRecord(value) && '_id' in value;

const isProblem = (value: unknown): boolean => (Array.isArray(value) ? value.length > 0 : Boolean(value));

/** @param isObject whether the field's type is an object, an interface or a union */
export function reportedOutcomeOf(value: unknown, isObject: boolean): ReportedOutcome {
  if (value == null) return isObject ? 'negative' : 'nothing';
  if (value === false) return 'negative';
  if (typeof value === 'string') return 'unclear';
  // A count or a list tells what a search has found, and a document may have any fields of its own.
  return isRecord(value) && !isDocument(value) ? outcomeOfPayload(value) : 'success';
}

function outcomeOfPayload(payload: Readonly<Record<string, unknown>>): ReportedOutcome {
  const flag = flags.map((name) => payload[name]).find((value) => typeof value === 'boolean');
  if (flag !== undefined) return flag ? 'success' : 'failure';
  if (problems.some((name) => isProblem(payload[name])) || String(payload.__typename).endsWith('Error'))
    return 'failure';
  return problems.some((name) => name in payload) || Object.values(payload).some(isDocument) ? 'success' : 'unclear';
}
