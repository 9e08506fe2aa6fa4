import { useEffect, useState } from 'react';
import { asError } from '../api/errors.ts';

export type Task<Result> = (stopped: AbortSignal) => Promise<Result>;

/** Runs a task, and stops it when another takes its place. @returns undefined while it runs, and without a task */
export function useResult<Result>(task: Task<Result> | undefined): Result | Error | undefined {
  const [last, setLast] = useState<{ readonly task: Task<Result>; readonly result: Result | Error }>();
  useEffect(() => {
    const stop = new AbortController();
    void task?.(stop.signal)
      .catch(asError)
      .then((result) => stop.signal.aborted || setLast({ task, result }));
    return () => stop.abort();
  }, [task]);
  return last?.task === task ? last?.result : undefined;
}
