/** Attachments of replicas on one real Redis, which also stops during transfers. */
import { createHash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import { transferLimits } from '../../common/limits/transfers.ts';
import { openRedisSite } from '../../replica/redis/site.ts';
import type { Blobs } from '../../uploads/blobs/blobs.ts';
import type { Attachment, FetchEvent } from '../../uploads/records/attachments.ts';
import { attachmentOf, UploadedFile } from '../../uploads/records/uploaded-file.ts';
import { AttachmentService } from '../../uploads/service.ts';
import { quiet, timers } from '../replica/replicas.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { eventually } from '../servers/wait.ts';
import { keepBlob, sha256 } from './blobs/contract.ts';
import { patterned, temporaryBlobs } from './fixtures.ts';

const content = patterned(40 * transferLimits.transferChunkBytes + 7);
const file = new UploadedFile(sha256(content), content.length, 'a', 'a/b');
const record: Attachment = { ...attachmentOf(file, {}).record, through: undefined };

async function start(redis: RedisServer, id: string, peers: readonly string[], blobs: Blobs) {
  const site = openRedisSite({ url: redis.url, namespace: 'test', logger: quiet });
  const channel = site.channel(id);
  // Others can reach this replica as soon as it receives its own messages.
  let isHeard = false;
  await using _probe = await channel.subscribe(() => {
    isHeard = true;
  });
  await eventually('it hears itself', async () => {
    await channel.send(id, Buffer.of()).catch(() => undefined);
    return isHeard;
  });
  const attachments = new AttachmentService({
    id: () => id,
    channel: () => channel,
    blobs,
    peers: () => peers,
    lastWriteAt: () => undefined,
    timers,
    random: randomBytes,
    logger: quiet,
    publicUrl: undefined,
    openSignedUrls: undefined,
    maximumUploadBytes: content.length,
  });
  await attachments.start();
  const close = async () => {
    await attachments.close();
    await site.close();
  };
  return { attachments, close, [Symbol.asyncDispose]: close };
}

/** A blob store that reads some chunks at once, and the others only after `open()`. */
function gated(blobs: Blobs, chunks: number) {
  let open: () => void = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  let served = 0;
  const store: Blobs = {
    isShared: false,
    createPartial: () => blobs.createPartial(),
    openPartial: (hash) => blobs.openPartial(hash),
    partialSize: (hash) => blobs.partialSize(hash),
    partialNames: () => blobs.partialNames(),
    size: (hash) => blobs.size(hash),
    open: (hash, range) => blobs.open(hash, range),
    delete: (hash) => blobs.delete(hash),
    list: () => blobs.list(),
    prune: (now) => blobs.prune(now),
    async read(hash, offset, into) {
      served += 1;
      if (served > chunks) await opened;
      return blobs.read(hash, offset, into);
    },
  };
  return { store, open };
}

/** Watches a fetch. @returns the first event for which `holds` is true */
function fetchUntil(attachments: AttachmentService, of: Attachment, holds: (event: FetchEvent) => boolean) {
  return new Promise<FetchEvent>((resolve) => {
    const watch = attachments.watchFetch(of, (event) => {
      if (!holds(event)) return;
      resolve(event);
      queueMicrotask(() => watch[Symbol.dispose]());
    });
  });
}

const ended = ({ status }: FetchEvent) => status !== 'PROGRESS';
const begun = ({ downloaded }: FetchEvent) => downloaded > 0;

describe('attachments of replicas on one Redis', () => {
  it('say where the bytes are, and are fetched and evicted', async () => {
    await using redis = await startRedis({ appendOnly: false });
    await using atA = await temporaryBlobs();
    await using atB = await temporaryBlobs();
    await using a = await start(redis, 'a', ['b'], atA.blobs);
    await using b = await start(redis, 'b', ['a'], atB.blobs);
    const states = () => Promise.all([a.attachments.state(record), b.attachments.state(record)]);

    expect(await states()).toEqual(['NONE', 'NONE']);
    expect(await fetchUntil(b.attachments, record, ended)).toMatchObject({ status: 'UNAVAILABLE', downloaded: 0 });
    await keepBlob(atA.blobs, content);
    await expect.poll(() => states()).toEqual(['LOCAL', 'REMOTE']);
    expect(await b.attachments.fetch(record)).toMatchObject({
      status: 'PROGRESS',
      total: content.length,
      attachment: record,
    });
    expect(await fetchUntil(b.attachments, record, ended)).toMatchObject({
      status: 'COMPLETED',
      downloaded: content.length,
    });
    expect(sha256(await buffer(await b.attachments.open(record)))).toBe(sha256(content));
    expect(await b.attachments.fetch(record)).toMatchObject({ status: 'COMPLETED', downloaded: content.length });
    await expect.poll(() => states()).toEqual(['SYNCED', 'SYNCED']);

    await a.attachments.evict(record);
    await expect.poll(() => a.attachments.state(record)).toBe('REMOTE');
    await b.attachments.evict(record);
    await expect.poll(() => states()).toEqual(['NONE', 'NONE']);
  });

  it('are read while they are fetched, but not to the end before their hash is known to be right', async () => {
    await using redis = await startRedis({ appendOnly: false });
    await using atA = await temporaryBlobs();
    await using atB = await temporaryBlobs();
    await keepBlob(atA.blobs, content);
    const gate = gated(atA.blobs, 20);
    await using _a = await start(redis, 'a', ['b'], gate.store);
    await using b = await start(redis, 'b', ['a'], atB.blobs);

    const stream = await b.attachments.open(record);
    const hash = createHash('sha256');
    let length = 0;
    for await (const bytes of stream) {
      // The holder sends the rest only after the first bytes were read here.
      if (length === 0) {
        expect(await atB.blobs.size(record.sha256)).toBeUndefined();
        gate.open();
      }
      hash.update(bytes);
      length += bytes.length;
    }

    expect([length, hash.digest('hex')]).toEqual([content.length, record.sha256]);
    const end = await b.attachments.open(record, { start: content.length - 3, end: content.length - 1 });
    expect(await buffer(end)).toEqual(Buffer.from(content.subarray(-3)));
  });

  it('give an error to their reader instead of the last byte if they were wrong', async () => {
    await using redis = await startRedis({ appendOnly: false });
    await using atA = await temporaryBlobs();
    await using atB = await temporaryBlobs();
    const damaged = Uint8Array.from(content, (byte, index) => (index === 5 ? byte ^ 1 : byte));
    await using partial = await atA.blobs.createPartial();
    await partial.append(damaged);
    await partial.keep(record.sha256);
    await using _a = await start(redis, 'a', ['b'], atA.blobs);
    await using b = await start(redis, 'b', ['a'], atB.blobs);

    // On a busy machine, the fetch fails before its first byte is read.
    const read = async () => await buffer(await b.attachments.open(record));
    await expect(read()).rejects.toMatchObject({ code: 'ATTACHMENT_UNAVAILABLE' });
  });

  it('go on being fetched when Redis was gone for a while', async () => {
    await using redis = await startRedis({ appendOnly: false });
    await using atA = await temporaryBlobs();
    await using atB = await temporaryBlobs();
    await keepBlob(atA.blobs, content);
    const gate = gated(atA.blobs, 20);
    await using _a = await start(redis, 'a', ['b'], gate.store);
    await using b = await start(redis, 'b', ['a'], atB.blobs);

    const end = fetchUntil(b.attachments, record, ended);
    await fetchUntil(b.attachments, record, begun);
    await redis.kill();
    gate.open();
    await redis.restart();

    expect(await end).toMatchObject({ status: 'COMPLETED', downloaded: content.length });
    expect(sha256(await buffer(await b.attachments.open(record)))).toBe(sha256(content));
  });

  it('go on being fetched by the next process where the last one stopped', async () => {
    await using redis = await startRedis({ appendOnly: false });
    await using atA = await temporaryBlobs();
    await using atB = await temporaryBlobs();
    await keepBlob(atA.blobs, content);
    const gate = gated(atA.blobs, 20);
    await using _a = await start(redis, 'a', ['b'], gate.store);
    {
      await using b = await start(redis, 'b', ['a'], atB.blobs);
      const end = fetchUntil(b.attachments, record, ended);
      await fetchUntil(b.attachments, record, begun);
      await b.close();
      expect(await end).toMatchObject({ status: 'UNAVAILABLE' });
    }
    gate.open();

    await using b = await start(redis, 'b', ['a'], atB.blobs);
    expect(await fetchUntil(b.attachments, record, ended)).toMatchObject({ status: 'COMPLETED' });
    expect(b.attachments.counters?.bytesFetched).toBeLessThan(content.length);
    expect(sha256(await buffer(await b.attachments.open(record)))).toBe(sha256(content));
    expect(await atB.files()).toEqual([sha256(content)]);
  });

  it('take what was uploaded while it was evicted for uploaded', async () => {
    await using redis = await startRedis({ appendOnly: false });
    await using atA = await temporaryBlobs();
    await using a = await start(redis, 'a', [], atA.blobs);
    {
      await using uploads = a.attachments.beginUploads(() => undefined);
      const file = await uploads.receive('file', Readable.from([content]), 'a', 'a/b');
      await uploads.keep();
      await a.attachments.evict(record);
      expect(attachmentOf(file, {}).record).toEqual(record);
    }

    expect(await a.attachments.state(record)).toBe('LOCAL');
  });
});
