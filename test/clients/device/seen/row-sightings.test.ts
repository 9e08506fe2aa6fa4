/** The memory of a tab for the rows that it does not sync. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { RowSightings } from '../../../../clients/client/seen/row-sightings.ts';
import { syncLimits } from '../../../../common/limits/devices.ts';
import { decodeToken, encodeToken } from '../../../../replica/names/causality-token.ts';
import { scaled } from '../../../seed.ts';

const servedAt = (position: number) => {
  const token = encodeToken({ log: 'log', position, mark: '00000000', journaled: new Map(), evicted: false });
  return { kind: 'served', token } as const;
};

const positionOf = (token: string | undefined) => token && decodeToken(token, 'token').position;

it('a form gets the latest answer from before it opened, or an older one once many forms have opened', async () => {
  const answer = fc.record({ row: fc.constantFrom('a', 'b'), position: fc.integer({ min: 1, max: 50 }) });
  const steps = fc.array(fc.oneof(answer, fc.constant('form' as const)), { maxLength: 60, size: 'max' });
  const property = fc.property(steps, (steps) => {
    const sightings = new RowSightings();
    const latest = new Map<string, number>();
    const forms = [];
    for (const step of steps) {
      if (step === 'form') {
        forms.push({ number: sightings.keepPresent(), seen: new Map(latest) });
        continue;
      }
      sightings.add([step.row], servedAt(step.position));
      latest.set(step.row, Math.max(step.position, latest.get(step.row) ?? 0));
    }

    for (const row of ['a', 'b']) {
      expect(positionOf(sightings.of(row)?.token)).toBe(latest.get(row));
      for (const [place, { number, seen }] of forms.entries()) {
        const position = positionOf(sightings.of(row, number)?.token);
        const isRecent = place >= forms.length - 6;
        if (isRecent || !seen.has(row)) expect(position).toBe(seen.get(row));
        else expect(position).toBeLessThanOrEqual(Number(seen.get(row)));
      }
    }
  });
  await fc.assert(property, { numRuns: scaled(300) });
});

it('forgets the row that was shown longest ago', () => {
  const sightings = new RowSightings();
  const rows = Array.from({ length: syncLimits.seenRows }, (_, place) => `notes ${place}`);
  sightings.add(rows, servedAt(1));

  sightings.add(['notes 0', 'notes new'], servedAt(2));

  expect(sightings.served()).toEqual([...rows.slice(2), 'notes 0', 'notes new']);
});
