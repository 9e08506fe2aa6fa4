/** The last minutes of a replica's activity: all of it once, and then only what is new. */
import { useEffect, useState } from 'react';
import { inspectionLimits } from '../../../common/limits/inspection.ts';
import { useApi } from '../api/api.tsx';
import { operation } from '../api/operation.ts';

export interface Sample {
  readonly at: string;
  readonly commits: number;
  readonly transactions: number;
  readonly liveEvents: number;
  readonly sinkEvents: number;
  readonly medianMilliseconds: number | null;
  readonly p99Milliseconds: number | null;
}

const activity = operation<{ replica: { inspection: { activity: readonly Sample[] } } }, { last: number }>(
  `subscription ConsoleActivity($last: Int!) {
    replica(everySecond: true) {
      inspection {
        activity(last: $last) { at commits transactions liveEvents sinkEvents medianMilliseconds p99Milliseconds }
      }
    }
  }`,
);

const all = inspectionLimits.samples;
/** The newest sample, and enough before it to see that none is missing. */
const few = 3;

export function useSamples(): { readonly samples?: readonly Sample[]; readonly error?: Error } {
  const api = useApi();
  const [state, setState] = useState<ReturnType<typeof useSamples>>({});
  useEffect(() => {
    let samples: readonly Sample[] = [];
    let leave = () => {};
    const follow = (last: number) => {
      leave();
      const next = (newest: readonly Sample[]) => {
        const overlap = last === all ? 0 : samples.findLastIndex(({ at }) => at === newest[0]?.at);
        if (overlap < 0) return follow(all);
        samples = [...samples.slice(0, overlap), ...newest].slice(-all);
        setState({ samples });
        if (last === all && samples.length >= few) follow(few);
      };
      const error = (thrown: Error) => setState({ error: thrown });
      leave = api.subscribe(activity, { last }, { next: ({ replica }) => next(replica.inspection.activity), error });
    };
    follow(all);
    return () => leave();
  }, [api]);
  return state;
}
