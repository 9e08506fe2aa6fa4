/** Executes the events of a subscription, once for all of its readers. */
import { limits } from '../../common/limits.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import type { Context } from '../../resolvers/context.ts';
import { executeEvent } from '../../resolvers/live-selection.ts';
import type { Warnings } from '../../resolvers/warnings.ts';
import { isTokenAsked } from '../operation/causality.ts';
import type { Prepared } from '../operation/request.ts';
import { type Result, shows } from '../operation/result.ts';
import { Payload } from '../subscriptions/payload.ts';
import { jsonText } from '../traffic/json-pieces.ts';
import { asksForExplain, type Explainer } from './explainer.ts';
import type { Runner, RunnerOptions } from './runner.ts';

/**
 * @param warnings of the subscription, which each event repeats
 * @returns a function that never fails. It lives as long as the subscription, so it keeps little of the request
 */
export function eventExecutor(
  { replica, rightsOf, turns }: RunnerOptions,
  runner: Runner,
  explainer: Explainer,
  { operation, request: asked }: Prepared,
  warnings: Warnings | undefined,
): (event: unknown) => Result | Promise<Payload> {
  const { operationName, principal, variables } = asked;
  // No client pays for events, as several may share them.
  const request = { operationName, principal, variables, client: undefined };
  const hasToken = isTokenAsked(asked);
  let firstProfile = asksForExplain(asked) ? asked.profile : undefined;
  const run = (context: Context, event: unknown) => runner.execute(operation, request, context, event);

  /** The result shows at least the event's version, and has the event's own token if there is one. */
  const show = (event: unknown): MaybePromise<Result> => {
    const profile = firstProfile;
    firstProfile = undefined;
    try {
      const view = replica.read();
      const context = runner.contextOf(profile ? { ...request, profile } : request, view);
      const token = hasToken ? (tokenOf(event) ?? context.replica.tokenFor(view.token)) : undefined;
      const complete = (result: Result): Result => {
        const extended = shows(token, result, warnings);
        return profile ? explainer.shown(extended, profile, true) : extended;
      };
      const shown = executeEvent(event, { view, context, rightsOf, run });
      if (shown instanceof Promise) {
        return shown
          .then(complete)
          .catch((error: unknown) => runner.failed([error]))
          .finally(() => view.close());
      }
      view.close();
      return complete(shown);
    } catch (error) {
      return runner.failed([error]);
    }
  };

  return (event) => {
    const shown = turns.isOver ? turns.later().then(() => show(event)) : show(event);
    if (!(shown instanceof Promise)) return shown;
    // Events that take several turns, as there are many or large ones, get their JSON in steps, too.
    return shown.then(async (result) => {
      return new Payload(result, await turns.run(jsonText(result, limits.answerPieceCharacters)));
    });
  };
}

/** Events of live queries and of the log carry the token of the version that they show. */
function tokenOf(event: unknown): string | undefined {
  return typeof event === 'object' && event !== null && 'token' in event && typeof event.token === 'string'
    ? event.token
    : undefined;
}
