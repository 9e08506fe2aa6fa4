/** The tabs of a browser share six connections to a host, so only some tabs may keep a request waiting. */
import { tunnelLimits } from '../../../common/limits/tunnels.ts';
import { exclusively, hasLocks } from '../../storage/tabs.ts';

/** Takes the first place that becomes free, until the signal ends. @returns a test whether this tab has a place */
export function seekWaitingPlace(signal: AbortSignal): () => boolean {
  // A page over plain http has no locks.
  const isInView = () => globalThis.document?.visibilityState !== 'hidden';
  if (!hasLocks()) return isInView;
  let hasPlace = false;
  let areLocksRefused = false;
  const hold = async () => {
    if (hasPlace || signal.aborted) return;
    hasPlace = true;
    await new Promise((released) => signal.addEventListener('abort', released));
  };
  for (let place = 0; place < tunnelLimits.waitingTabs; place += 1) {
    exclusively(`tideline waiting place ${place}`, hold).catch(() => {
      areLocksRefused = true;
    });
  }
  return () => (areLocksRefused ? isInView() : hasPlace);
}
