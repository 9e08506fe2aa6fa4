/** What the device makes of a query that needs the server. */
import type { LocalRequest, Uncovered } from '../../device/engine-types.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import { type ClientRequest, resultFrom } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import { withSchemaHint } from '../rows/shown-state.ts';
import type { Session } from '../session/session.ts';

/** V88. A write, or a cut during a load, may uncover a list that `autoSync` has had. That list must stay. */
export const partialOffline = ({ autoSync }: Session, request: ClientRequest): LocalRequest['partial'] =>
  request.allowsPartial || (autoSync?.partialOffline(request) ?? false);

/**
 * @param values those with which the engine has run the query
 * @param takesHoles whether the data may lack values or rows
 */
export function offlineResult(
  { merged, offline }: Uncovered,
  values: ServerValues | undefined,
  takesHoles: boolean,
): Result {
  const whole = values instanceof ServerAnswer && values.result.data ? values.result : undefined;
  const isWhole = merged?.unfilled.length === 0 && !merged.result.extensions?.partial;
  const usable = takesHoles || isWhole ? merged?.result : undefined;
  const standIn = whole ? { ...whole, extensions: { stale: true } } : withSchemaHint(offline);
  return resultFrom('device', usable ?? standIn);
}
