import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { IndexOverlay } from '../../../../replica/query/indexes/index-overlay.ts';
import { shapeOfPath } from '../../../../replica/query/indexes/index-shape.ts';
import { scaled } from '../../../seed.ts';
import { ids } from '../queries.ts';
import { documentFields, paths, Store, things, values, type Write } from '../store.ts';
import { entriesOf, expectEntries } from './entries.ts';

const writes: fc.Arbitrary<Write> = fc.oneof(
  fc.record({ kind: fc.constant('upsert'), id: fc.constantFrom(...ids), fields: documentFields }),
  fc.record({ kind: fc.constantFrom('remove', 'evict'), id: fc.constantFrom(...ids) }),
);
const histories = fc.array(fc.array(writes, { minLength: 1, maxLength: 5 }), { maxLength: 6 });
const indexedPaths = fc.oneof(paths, fc.constant(['_id']));

describe('a sorted index', () => {
  it('has every visible document, sorted by key and then by id, after every change', async () => {
    await fc.assert(
      fc.property(indexedPaths, histories, values, fc.constantFrom(...ids), (path, history, key, id) => {
        const store = new Store([path]);
        for (const turn of history) {
          store.turn(turn);
          const index = store.index('things', path);
          if (index !== undefined) expectEntries(index, entriesOf(things(store), path), key, id);
        }
      }),
      { numRuns: scaled(300) },
    );
  });

  it('with an overlay, equals the index of a reader who sees some documents differently, also in several layers', async () => {
    const seen = fc.dictionary(fc.constantFrom(...ids), fc.option(documentFields, { nil: undefined }));
    await fc.assert(
      fc.property(
        indexedPaths,
        histories,
        fc.array(seen, { maxLength: 3 }),
        values,
        fc.constantFrom(...ids),
        (path, history, layers, key, id) => {
          const store = new Store([path]);
          for (const turn of history) store.turn(turn);
          let index = store.index('things', path);
          let shown = new Map(things(store).map((document) => [document.id, document]));
          for (const layer of layers) {
            if (index === undefined) return;
            const above = new Map(shown);
            for (const [changed, fields] of Object.entries(layer)) {
              const other = new Store();
              if (fields !== undefined) other.turn([{ kind: 'upsert', id: changed, fields }]);
              const document = other.get('things', changed);
              if (document === undefined) above.delete(changed);
              else above.set(changed, document);
            }
            const beneath = shown;
            const seen = (name: string) => [beneath.get(name), above.get(name)] as const;
            index = new IndexOverlay(shapeOfPath(path), seen, Object.keys(layer)).over(index);
            expectEntries(index, entriesOf([...above.values()], path), key, id);
            shown = above;
          }
        },
      ),
      { numRuns: scaled(500) },
    );
  });
});
