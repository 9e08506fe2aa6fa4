/** The channel to `tideline dev`, which has started this process and owns the definitions file. */
import { once } from 'node:events';
import type { Saved, SaveProposal } from '../http/proposed-collections.ts';

export const devFlag = '--started-by-dev';

/** Undefined unless `tideline dev` has started the process outside production. No setting can open the channel. */
export function devChannel(): SaveProposal | undefined {
  if (!process.argv.includes(devFlag) || process.send === undefined) return undefined;
  if (process.env.NODE_ENV === 'production') return undefined;
  let last: Promise<unknown> = Promise.resolve();
  const ask = async (proposal: unknown): Promise<Saved> => {
    if (!process.connected) return { problem: 'tideline dev has ended: start it again' };
    process.send?.({ proposal });
    const [saved] = await once(process, 'message');
    return saved;
  };
  // One after the other, so that each is added to the file with the one before.
  return (proposal) => {
    const saved = last.then(() => ask(proposal));
    last = saved.catch(() => undefined);
    return saved;
  };
}
