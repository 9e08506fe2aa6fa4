import { expect, it } from 'vitest';
import type { OutboxWrite } from '../../../clients/outbox/outbox-write.ts';
import { WriteStore } from '../../../clients/outbox/write-store.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';

const write = (key: string): OutboxWrite => ({
  ...{ key, source: 'test', collection: 'notes', ids: [], user: 'ann' },
  ...{ state: 'queued', made: { first: 0, last: 0 } },
});

it.each<[string, (store: WriteStore) => unknown]>([
  ['new', (store) => store.put([write('whole')])],
  [
    'merged',
    (store) => store.update(['part'], () => new Map(Object.entries({ part: undefined, whole: write('whole') }))),
  ],
  ['committed', (store) => store.commit(new Map([['whole', write('whole')]]))],
  ['adopted', (store) => store.adopt([write('whole')], () => undefined)],
])('learns of a %s write whose tab has ended right after the commit', async (_, change) => {
  const storage = memoryStorage();
  const staying = new WriteStore(storage, () => undefined);
  staying.put([write('part')]);
  await staying.saved();
  const ending = new WriteStore(
    { ...storage, update: (keys, change) => storage.update(keys, change).then(() => new Promise(() => {})) },
    (keys) => queueMicrotask(() => void staying.refresh(keys)),
  );
  await ending.load();

  void change(ending);

  await expect.poll(() => staying.writes.get('whole')).toEqual(write('whole'));
});
