import { describe, expect, it } from 'vitest';
import { HeapWatch } from '../../../server/telemetry/heap-watch.ts';

const mebibyte = 1024 * 1024;

/** A heap that refuses subscriptions at 640 MiB. Garbage stays in its size until the test reports a smaller size. */
function openHeap() {
  let usedBytes = 0;
  let report = () => {};
  const watch = new HeapWatch({
    limitBytes: 1_000 * mebibyte,
    usedBytes: () => usedBytes,
    onFullCollection(listener) {
      report = listener;
      return () => {};
    },
  });
  return {
    subscribe(count: number) {
      for (let n = 0; n < Math.abs(count); n += 1) watch.subscribed(count < 0 ? -1 : 1);
    },
    collect(mebibytes: number) {
      usedBytes = mebibytes * mebibyte;
      report();
    },
    refusal: () => watch.refusal?.code,
  };
}

describe('the room for subscriptions', () => {
  it.each([0, 200, 399, 400])('returns when a crowd leaves, of which %i left before a collection ended', (early) => {
    const heap = openHeap();
    heap.subscribe(400);
    heap.collect(700);
    expect(heap.refusal()).toBe('TOO_MANY_SUBSCRIPTIONS');

    heap.subscribe(-early);
    heap.collect(700);
    heap.subscribe(early - 400);

    expect(heap.refusal()).toBeUndefined();
  });

  it('ends when the crowd returns', () => {
    const heap = openHeap();
    heap.subscribe(400);
    heap.subscribe(-400);
    heap.collect(700);

    heap.subscribe(400);

    expect(heap.refusal()).toBe('TOO_MANY_SUBSCRIPTIONS');
  });

  it('ends at the next collection if the crowd was not what filled the heap', () => {
    const heap = openHeap();
    heap.subscribe(400);
    heap.subscribe(-400);
    heap.collect(700);

    heap.collect(700);

    expect(heap.refusal()).toBe('TOO_MANY_SUBSCRIPTIONS');
  });
});
