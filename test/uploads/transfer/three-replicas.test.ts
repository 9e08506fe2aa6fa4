/** Three replicas fetch and evict contents while they crash and lose one another, in virtual time. */
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { scaled } from '../../seed.ts';
import { there } from '../../servers/there.ts';
import { sha256 } from '../blobs/contract.ts';
import { patterned } from '../fixtures.ts';
import { chunks, type SimulatedReplica, Simulation } from './simulation.ts';

const names = ['a', 'b', 'c'] as const;
const contents = [chunks(3) + 5, 0, 1_000, chunks(1)].map((length, seed) => patterned(length, seed + 1));

const replica = fc.constantFrom(...names);
const content = fc.constantFrom(...contents);
const event = fc.oneof(
  fc.record({ kind: fc.constant('fetch'), replica, content }),
  fc.record({ kind: fc.constant('evict'), replica, content }),
  fc.record({ kind: fc.constantFrom('crash', 'cut', 'heal'), replica }),
  fc.record({ kind: fc.constant('wait'), milliseconds: fc.integer({ min: 1, max: 3_000 }) }),
);

it('T7: every content that a replica has can be fetched everywhere in the end, byte for byte', async () => {
  await fc.assert(
    fc.property(
      fc.integer(),
      fc.array(replica, { minLength: contents.length, maxLength: contents.length }),
      fc.array(event, { maxLength: 30 }),
      async (seed, uploadedAt, events) => {
        const simulation = new Simulation(seed, { loss: 0.05, repetition: 0.1, delayMilliseconds: 100 });
        const site = new Map<string, SimulatedReplica>();
        const at = (name: string) => there(site.get(name), `replica ${name}`);
        for (const name of names) {
          const own = contents.filter((_, index) => uploadedAt[index] === name);
          site.set(name, await simulation.replica(name, own));
        }
        const isElsewhere = async (name: string, hash: string) => {
          const sizes = await Promise.all(
            names.map((other) => (other === name ? undefined : at(other).blobs.size(hash))),
          );
          return sizes.some((size) => size !== undefined);
        };

        for (const event of events) {
          if ('milliseconds' in event) {
            const until = simulation.now + event.milliseconds;
            simulation.timers.after(event.milliseconds, () => undefined);
            await simulation.until(() => simulation.now >= until);
            continue;
          }
          const { blobs, transfer } = at(event.replica);
          if ('content' in event) {
            const hash = sha256(event.content);
            if (event.kind === 'fetch' && (await blobs.size(hash)) === undefined) {
              transfer.download(hash, event.content.length);
            } else if (event.kind === 'evict' && (await isElsewhere(event.replica, hash))) {
              await simulation.settled(transfer.drop(hash));
              await blobs.delete(hash);
            }
          } else if (event.kind === 'crash') {
            simulation.crash(at(event.replica));
            await simulation.settled(transfer.close());
            site.set(event.replica, await simulation.replica(event.replica, [], blobs));
          } else if (event.kind === 'cut') simulation.silent.add(event.replica);
          else simulation.silent.delete(event.replica);
        }

        simulation.silent.clear();
        simulation.faults = { loss: 0, repetition: 0, delayMilliseconds: 10 };
        for (const name of names) {
          for (const bytes of contents) {
            const hash = sha256(bytes);
            const { blobs, transfer } = at(name);
            // A fetch that began while the others were away may end without them.
            for (let tries = 0; tries < 3 && (await blobs.size(hash)) === undefined; tries += 1) {
              await simulation.ended(transfer.download(hash, bytes.length));
            }
            expect(sha256(await buffer(there(await blobs.open(hash), `content at ${name}`)))).toBe(hash);
          }
        }
      },
    ),
    { numRuns: scaled(60) },
  );
});
