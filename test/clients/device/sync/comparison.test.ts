/** V36. Both halves of a comparison, without a network. */
import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Summarised, summarise, withRemovedIds } from '../../../../clients/sync/summaries.ts';
import { digestOf } from '../../../../common/comparison/digest.ts';
import { Sketch, sketchBytesFor } from '../../../../common/comparison/sketch.ts';
import { syncLimits } from '../../../../common/limits/devices.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { canonicalJson } from '../../../../replica/values/canonical-json.ts';
import { type Comparison, checkedSummary, compare } from '../../../../resolvers/sync/comparison.ts';
import type { SyncRow } from '../../../../resolvers/sync/rows.ts';
import { rowDigester } from '../../../../resolvers/sync/summary.ts';

const rowsOf = (name: string, length: number, text = '') =>
  Array.from({ length }, (_, at): [string, SyncRow] => [name + at, { value: { _id: name + at, text } }]);

it('V36: ends with the rows of the server in a few rounds, and sends only those that differ', async () => {
  const count = fc.oneof(fc.nat(5), fc.nat(800));
  const property = fc.property(count, count, count, count, (same, edited, gained, lost) => {
    const device = new Map([...rowsOf('s', same), ...rowsOf('e', edited), ...rowsOf('l', lost)]);
    const server = new Map([...rowsOf('s', same), ...rowsOf('e', edited, 'new'), ...rowsOf('g', gained)]);
    let sent = 0;
    let rounds = 0;
    for (let differences: number | undefined = 0; differences !== undefined; rounds += 1) {
      const key = hash('md5', `${same} ${rounds}`).slice(0, 16);
      const made: Summarised = atOnce(summarise(device, { key, differences, roomBytes: syncLimits.summaryBytes }));
      const digests = new Map(Array.from(server, ([id, row]) => [id, rowDigester(key)(row)]));
      const { missing, surplus, rest }: Comparison = atOnce(compare(checkedSummary(made.summary), digests));
      for (const id of withRemovedIds({ scope: '', ...surplus }, made).removed ?? []) device.delete(id);
      for (const id of missing) device.set(id, server.get(id) as SyncRow);
      sent += missing.length;
      differences = rest;
    }
    expect(Object.fromEntries(device)).toEqual(Object.fromEntries(server));
    expect(sent).toBe(edited + gained);
    expect(rounds).toBeLessThanOrEqual(5);
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});

it('gives two values one digest just if they are the same JSON', async () => {
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      fc.constantFrom('', 'a', 'a\0', '1', 'null', 1, 0, -0, null, true),
      fc.array(tie('value'), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom('a', 'b', '0'), tie('value'), { maxKeys: 2 }),
    ),
  }));
  const values = await fc.sample(value, { seed: 1, numRuns: 5_000 });
  const texts = values.map((one) => canonicalJson(JSON.parse(JSON.stringify(one))));
  const digests = values.map((one) => digestOf(one, 1n));

  expect(digests).toEqual(texts.map((text) => digestOf(JSON.parse(text), 1n)));
  expect(new Set(digests).size).toBe(new Set(texts).size);
  expect(digestOf('a', 2n)).not.toBe(digestOf('a', 1n));
});

it('gives up on a sketch that would decode for ever', () => {
  const sketch = new Sketch(new Uint8Array(sketchBytesFor(0)));
  sketch.add(digestOf('row', 1n));
  sketch.bytes.fill(0, sketch.bytes.length / 2);

  expect(atOnce(sketch.decode())).toBeUndefined();
});

it.each([
  { kind: 'list' },
  { key: 'x' },
  { rows: -1 },
  { bytes: '' },
  { bytes: 'AAAA' },
  { bytes: 'A'.repeat(64 * 20_000) },
])('refuses the wrong summary %#', (wrong) => {
  const right = { kind: 'sketch', key: '0'.repeat(16), rows: 0, bytes: 'A'.repeat(64) };

  expect(checkedSummary(right)).toEqual(right);
  expect(() => checkedSummary({ ...right, ...wrong })).toThrow(/^summary.*anew: true/);
});
