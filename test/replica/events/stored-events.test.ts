/** The records of events: their bytes, how many are read, and damage to them. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedBytesError } from '../../../common/errors.ts';
import { eventLimits } from '../../../common/limits/sinks.ts';
import type { Delta, DocumentOperations } from '../../../replica/crdt/delta.ts';
import { applyOperations, valueAt } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { DraftWriter } from '../../../replica/crdt/writers.ts';
import { atOnce } from '../../../replica/environment/turns.ts';
import { eventsAfter, placeAt, statusOf } from '../../../replica/events/reading.ts';
import { encodeCommands } from '../../../replica/events/sink-codec.ts';
import { type SinkCommand, selectionOf } from '../../../replica/events/sink-state.ts';
import { StoredEvents } from '../../../replica/events/stored-events.ts';
import { nothingImplied } from '../../../replica/query/implied-values.ts';
import { DocumentMap } from '../../../replica/state/prefix/document-map.ts';
import { scaled } from '../../seed.ts';
import { there } from '../../servers/there.ts';
import { everything, linesOf, mail } from '../../simulation/sinks.ts';
import { staged } from '../transactions.ts';

const day = eventLimits.keptMilliseconds;

/** The events of one prefix, with a sink. Its transactions are a millisecond apart. */
function site(keptBytes?: number) {
  const documents = new DocumentMap<DocumentState>();
  const counts = { reads: 0, damaged: 0 };
  const set = (collection: string, id: string, state: DocumentState | undefined) =>
    state ? documents.set(collection, id, state) : documents.delete(collection, id);
  const stored = new StoredEvents(
    {
      implied: nothingImplied,
      ids: (collection) => [...documents.idsOf(collection)],
      set,
      put: set,
      peek: (collection, id) => {
        counts.reads += 1;
        if (Number.parseInt(id.slice(-12), 16) === counts.damaged) throw new MalformedBytesError('damaged');
        return documents.get(collection, id);
      },
    },
    () => {},
  );
  let number = 0;
  const apply = (touched?: DocumentOperations, later = 0) => {
    number += 1;
    const { delta: usual } = staged(number);
    const time = (number + later) * 1_024;
    const delta: Delta = { ...usual, time, subject: 'ada', operations: touched ? [touched] : usual.operations };
    const state = applyOperations(
      undefined,
      there(delta.operations[0], 'document').operations,
      new DraftWriter('a', number, time),
    );
    stored.apply({ delta, position: number, after: [{ before: undefined, state }] });
  };
  const assign = (value: string, later?: number) => {
    const operations = [{ kind: 'assign', path: ['commands'], value, floors: [], isDefault: false } as const];
    apply({ collection: '__sinkCommands', id: 'last', operations }, later);
  };
  const command = (one: SinkCommand, later?: number) => assign(encodeCommands([one]), later);
  command({ sink: 'mail', kind: 'declare', selection: selectionOf({ ...mail, ...(keptBytes && { keptBytes }) }) });
  const write = (times: number) => {
    for (let left = times; left > 0; left -= 1) apply();
  };
  const records = () =>
    [...documents].map(([collection, id, state]) => [collection, id, valueAt(state, ['record'])]).sort();
  return {
    stored,
    documents,
    records,
    counts,
    assign,
    command,
    write,
    sink: () => there(stored.sinks.get('mail'), 'sink'),
  };
}

describe('stored events', () => {
  it('keep their bytes, which other versions read in snapshots and data folders', () => {
    const { records, write } = site();

    write(1);

    expect(records()).toMatchInlineSnapshot(`
      [
        [
          "__events",
          "4bf634380bd56c7e000000000001",
          [
            "461fdaf6edf50d08",
            2,
            "ASAnapIrfwkv+GTw/tzsGKcCAAEDYWRhAQljYXJzAnZ3AAEDbgAAEAMGAQAAA2ECgBABA25BggE=",
          ],
        ],
        [
          "__sinks",
          "mail",
          "ARA0YmY2MzQzODBiZDU2YzdlA2E6MQAQNGJmNjM0MzgwYmQ1NmM3ZQEQNDYxZmRhZjZlZGY1MGQwOAAQNGJmNjM0MzgwYmQ1NmM3ZbABAgABAQCAuJkpgICAgAEBAQRjYXJzAQ==",
        ],
      ]
    `);
  });

  it('are read one for each that is returned, however many there are', () => {
    const { stored, counts, write, sink } = site();
    write(1_024);

    const middle = placeAt(stored, sink(), 500);
    expect(counts.reads).toBeLessThanOrEqual(12);
    counts.reads = 0;
    const events = eventsAfter(stored, sink(), middle, { ...everything, events: 2 });
    statusOf(stored, sink());

    expect([linesOf(events), counts.reads]).toEqual([['vw created - {"n":500}', 'vw created - {"n":501}'], 3]);
  });

  it('O3: are loaded as of the last chunk, whatever was stored and dropped between the chunks', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(12), { maxLength: 6 }), fc.integer({ min: 1, max: 4 }), (bursts, chunkDocuments) => {
        const [writer, loader] = [site(2_000), site(2_000)];
        writer.write(8);
        loader.documents.clear();
        const left = [...bursts];
        let atLabel = writer.records();
        let label = 0;

        for (const chunk of writer.stored.chunks(chunkDocuments)) {
          for (const { collection, id, state } of chunk) loader.documents.set(collection, id, state);
          [atLabel, label] = [writer.records(), writer.sink().newest.count + 1];
          writer.write(left.pop() ?? 0);
        }
        atOnce(loader.stored.loaded(label));
        loader.write(label - 1);

        expect(loader.records()).toEqual(atLabel);
        loader.write(writer.sink().newest.count + 1 - label);
        expect(loader.records()).toEqual(writer.records());
      }),
      { numRuns: scaled(30) },
    );
  });

  it('of a sink that nobody declares go in bounded steps, and leave nothing', () => {
    const { documents, command, write } = site();
    write(eventLimits.droppedAtOnce + 10);

    command({ sink: 'mail', kind: 'tidy' }, 2 * day);
    write(5);
    expect([...documents.idsOf('__events')]).toHaveLength(10);
    command({ sink: 'mail', kind: 'tidy' }, 2 * day);

    expect(documents.size).toBe(0);
  });

  it('that are damaged fail their readers, but not the writes that drop them', () => {
    const { stored, counts, write, sink } = site(1_000);
    write(2);
    counts.damaged = 1;
    const { cursor } = sink();
    expect(() => eventsAfter(stored, sink(), cursor, everything)).toThrow(MalformedBytesError);

    write(10);

    expect(linesOf(eventsAfter(stored, sink(), cursor, everything))[0]).toBe(`gap of ${sink().oldest.count}`);
  });

  it('are left alone by commands that do not decode', () => {
    const { assign, sink } = site();
    const before = sink();

    for (const text of ['', 'AQ==', '/////w==']) assign(text);

    expect(sink()).toBe(before);
  });
});
