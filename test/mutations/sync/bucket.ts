/** Mutations of snapshots in a bucket: what is named again, what is deleted, and when the log is trimmed. */
import { inFile, type Mutation } from '../mutation.ts';

export const ofBucket: readonly Mutation[] = [
  ...inFile('replica/sync/snapshots/changed-ranges.ts', [
    {
      rule: 'reuse',
      what: 'a chunk is named again although its range has changed',
      find: 'if (range && position > range.row.label) range.isChanged = true;',
      replacement: '',
    },
  ]),
  ...inFile('replica/sync/snapshots/write-to-bucket.ts', [
    {
      rule: 'reuse',
      what: 'each generation writes all chunks',
      find: 'isChanged: !isThere(row)',
      replacement: 'isChanged: true',
    },
    {
      rule: 'N3',
      what: 'a generation is named before the bucket has all of it',
      find: 'await puts.all();',
      replacement: '',
    },
    {
      rule: 'reuse',
      what: 'a chunk that is gone is named again',
      find: 'base.objects.get(chunkKey(begin.log, row))?.bytes === row.bytes',
      replacement: 'true',
    },
  ]),
  ...inFile('replica/sync/snapshots/snapshot-writer.ts', [
    {
      rule: 'N3',
      what: 'the bucket gets no copy of the manifest',
      find: 'await putCopy(bucket, manifest, order);',
      replacement: '',
    },
    {
      rule: 'log bound',
      what: 'the log has no bound on its first day',
      find: 'snapshots.trim(upTo, name, head, isTooLong)',
      replacement: 'snapshots.trim(upTo, name, head)',
    },
  ]),
  ...inFile('replica/sync/snapshots/places.ts', [
    {
      rule: 'moves',
      what: 'the snapshots move while a replica lacks the setting',
      find: 'return peers.allStoreIn(wanted?.address)',
      replacement: 'return true',
    },
  ]),
  ...inFile('replica/sync/snapshots/sweep.ts', [
    {
      rule: 'N7',
      what: 'a chunk is deleted although a later generation names it again',
      find: 'for (const row of rows) needed.add(chunkKey(log, row));',
      replacement: 'for (const row of rows) if (row.generation === name) needed.add(chunkKey(log, row));',
    },
    {
      rule: 'N7',
      what: 'the generations of a closed log are deleted at once',
      find: 'now - at >= bucketLimits.closedLogMilliseconds',
      replacement: 'now >= at',
    },
    {
      rule: 'N7',
      what: 'the generations of another site are deleted',
      find: 'isClosed(log) || neverBegan(log)',
      replacement: 'true',
    },
    {
      rule: 'N7',
      what: 'a young object is deleted',
      find: '!needed.has(key) && modifiedAtMilliseconds <= oldest',
      replacement: '!needed.has(key)',
    },
    {
      rule: 'N7',
      what: 'the chunks of a generation without a table are deleted',
      find: 'if (rows.length === 0) return;',
      replacement: '',
    },
    {
      rule: 'object keys',
      what: 'a key of another shape is deleted',
      find: 'own !== undefined && ended.has(own)',
      replacement: 'own === undefined || ended.has(own)',
    },
  ]),
  ...inFile('replica/sync/snapshots/renewing.ts', [
    {
      rule: 'lease',
      what: 'the lease is not renewed while the bucket is slow',
      find: 'while (!(await endsSoon())) await renew();',
      replacement: 'while (!(await endsSoon()));',
    },
  ]),
  ...inFile('replica/sync/healing/heal.ts', [
    {
      rule: 'healing',
      what: 'a site of any size heals into Redis while the bucket is away',
      find: 'if (bytes > mostBytes) {',
      replacement: 'if (false) {',
    },
  ]),
];
