/** The cookie belongs to the hub's origin, so a device at a spoke asks the hub whose it is. */
import { lineLimits } from '../../../common/limits/lines.ts';
import type { CookieFollower } from '../../connection/cookies.ts';

type Ask = (signal: AbortSignal) => Promise<string | undefined>;

export interface CookieAsker extends Pick<CookieFollower, 'heard'> {
  askElsewhere: Ask | undefined;
}

/**
 * Operations wait for a question about the cookie. So after the hub has failed once, it is asked in the background,
 * and its answer only causes another question.
 * @param ask returns undefined if the hub does not answer
 */
export function withoutWaitingForAbsentHub(ask: Ask, follower: CookieAsker): Ask {
  let isAbsent = false;
  const askAndNote: Ask = async (signal) => {
    const begunAt = performance.now();
    const cookieUser = await ask(signal);
    // A later question has ended this one before the hub could answer.
    const wasOvertaken = signal.aborted && performance.now() - begunAt < lineLimits.cookieUserMilliseconds / 2;
    if (!wasOvertaken) isAbsent = cookieUser === undefined;
    return cookieUser;
  };
  return async (signal) => {
    if (!isAbsent) return await askAndNote(signal);
    void askAndNote(signal).then((cookieUser) => follower.heard(cookieUser));
    return undefined;
  };
}
