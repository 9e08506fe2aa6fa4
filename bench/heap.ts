import { Session } from 'node:inspector/promises';

/** A server's bytes in use on and off the heap. The inspector collects the garbage, so that it needs no flag. */
export async function heapBytes(): Promise<number> {
  const session = new Session();
  session.connect();
  await session.post('HeapProfiler.collectGarbage');
  setImmediate(() => session.disconnect());
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
