/** What the device makes of a query that needs the server. */
import type { Uncovered } from '../../../device/engine-types.ts';
import { ServerAnswer } from '../../../device/values/server-answer.ts';
import type { ServerValues } from '../../../device/values/server-values.ts';
import { resultFrom } from '../requests.ts';
import { withSchemaHint } from '../shown-state.ts';
import type { Result } from '../types.ts';

/**
 * @param values those with which the engine has run the query
 * @param mayBeShort whether a list may lack its end, because an unsent write has taken rows out of its window
 */
export function offlineResult(
  { merged, offline }: Uncovered,
  values: ServerValues | undefined,
  mayBeShort: boolean,
): Result {
  const whole = values instanceof ServerAnswer && values.result.data ? values.result : undefined;
  const usable = mayBeShort || !merged?.result.extensions?.partial ? merged?.result : undefined;
  const standIn = whole ? { ...whole, extensions: { stale: true } } : withSchemaHint(offline);
  return resultFrom('device', usable ?? standIn);
}
