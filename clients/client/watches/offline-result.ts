/** What the device makes of a query that needs the server. */
import type { LocalRequest, Uncovered } from '../../device/engine-types.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import type { ClientRequest } from '../api/requests.ts';
import { resultFrom } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import { withSchemaHint } from '../rows/shown-state.ts';
import type { ReadSession } from './device.ts';
import type { Policy } from './policy.ts';

/**
 * Which holes the device's rows may fill offline. Even without the option `partial`, a list that `autoSync` has had
 * must stay on screen when a write or an interrupted load uncovers it.
 */
export const partialOffline = (
  { autoSync }: ReadSession,
  request: ClientRequest,
  policy: Policy,
): LocalRequest['partial'] => policy.allowsPartial || (autoSync?.partialOffline(request) ?? false);

/**
 * Prefers the merged result, then the server's whole last answer, and then the device's error.
 * @param values the server's values with which the engine has run the query
 */
export function offlineResult({ merged, offline }: Uncovered, values: ServerValues | undefined): Result {
  const whole = values instanceof ServerAnswer && values.result.data ? values.result : undefined;
  const standIn = whole ? { ...whole, extensions: { stale: true } } : withSchemaHint(offline);
  return resultFrom('device', merged?.result ?? standIn);
}
