/** Signals that ask the process to end: the first ends it gracefully, a later one sooner. */
import { constants } from 'node:os';
import { shutdownLimits } from '../../common/limits/shutdown.ts';

const endingSignals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
type EndingSignal = (typeof endingSignals)[number];

/** The exit code by which shells report a process that was ended by a signal. */
const exitCodeOf = (signal: EndingSignal): number => 128 + constants.signals[signal];

/**
 * Under npm, one Ctrl-C arrives twice: the terminal sends it to every foreground process, and npm passes on its own. So
 * a signal soon after another counts as the same one.
 * @param stop called once, on the first signal
 * @param hasten called on each later one. If it returns false, the process ends at once
 */
export function onEndingSignal(stop: (signal: EndingSignal) => void, hasten = () => false): void {
  let countedAt: number | undefined;
  for (const signal of endingSignals) {
    process.on(signal, () => {
      const now = performance.now();
      if (countedAt !== undefined && now - countedAt <= shutdownLimits.sameSignalMilliseconds) return;
      const isFirst = countedAt === undefined;
      countedAt = now;
      if (isFirst) stop(signal);
      else if (!hasten()) process.exit(exitCodeOf(signal));
    });
  }
}
