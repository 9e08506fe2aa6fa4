import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../../common/limits/log.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { markAtStart } from '../../../../replica/log/entry.ts';
import { prefixAt, writeAll } from '../../prefixes.ts';

const at = (milliseconds: number) => milliseconds * 1024;
const head = { log: 'log', position: 9, mark: markAtStart('log') };
const vw = { collection: 'cars', id: 'vw', position: 3, time: at(1_000) };
const bmw = { collection: 'cars', id: 'bmw', position: 4, time: at(2_000) };

describe('removed documents', () => {
  it('are kept for 30 days after their removal, by the newest time in the log', () => {
    const prefix = prefixAt(head);
    const { removed } = prefix;
    prefix.takeRemoved(vw);

    removed.advanceTo(at(1_000 + logLimits.removedMilliseconds));
    expect(removed.get('cars', 'vw')).toEqual(vw);
    removed.advanceTo(at(1_001 + logLimits.removedMilliseconds));
    expect(removed.get('cars', 'vw')).toBeUndefined();
    expect(logLimits.removedMilliseconds).toBe(30 * 24 * 60 * 60 * 1_000);
  });

  it('leave the table with the first sweep after that, of which there is one a day', () => {
    const prefix = prefixAt(head);
    const { removed, documents } = prefix;
    for (const one of [vw, bmw]) prefix.takeRemoved(one);
    const keptAfter = (milliseconds: number) => {
      removed.advanceTo(at(milliseconds));
      atOnce(removed.sweep());
      writeAll(documents);
      return [documents.table.removals.ids('cars', '', 10), removed.forgottenUpTo];
    };

    expect(keptAfter(2_000)).toEqual([['bmw', 'vw'], 0]);
    expect(keptAfter(1_500 + logLimits.removedMilliseconds)).toEqual([['bmw'], 3]);
    expect(keptAfter(2_500 + logLimits.removedMilliseconds)).toEqual([['bmw'], 3]);
    expect(keptAfter(1_500 + logLimits.removedMilliseconds + logLimits.removedSweepMilliseconds)).toEqual([[], 4]);
  });
});
