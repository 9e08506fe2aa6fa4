/** One end of a bare Redis stream: it sends chunks, or receives them. A receiver with a file also hashes and stores them. */
import { createHash, randomFillSync } from 'node:crypto';
import { open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { transferLimits } from '../../../common/limits/transfers.ts';
import { answerQuestions } from '../../site/child.ts';

const [redisUrl = '', path] = process.argv.slice(2);
const redis = new Redis(redisUrl);
const key = 'chunks';
const { transferChunkBytes: chunkBytes, transferWindow: chunksAtOnce } = transferLimits;
/** The receiver deletes what it has read. More chunks than this would fill Redis' memory. */
const mostChunks = 4 * chunksAtOnce;

answerQuestions({
  ready: () => redis.ping(),
  send: async (bytes) => {
    const chunk = randomFillSync(Buffer.allocUnsafe(chunkBytes));
    for (let sent = 0; sent < Number(bytes); sent += chunksAtOnce * chunkBytes) {
      await Promise.all(Array.from({ length: chunksAtOnce }, () => redis.xadd(key, '*', 'bytes', chunk)));
      while ((await redis.xlen(key)) > mostChunks) await sleep(1);
    }
  },
  receive: async (bytes) => {
    await using file = path === undefined ? undefined : await open(path, 'w');
    const hash = createHash('sha256');
    let last = '0-0';
    for (let received = 0; received < Number(bytes);) {
      const [stream] = (await redis.xreadBuffer('COUNT', chunksAtOnce, 'BLOCK', 0, 'STREAMS', key, last)) ?? [];
      for (const [id, [, chunk]] of stream?.[1] ?? []) {
        last = String(id);
        received += chunk?.length ?? 0;
        if (file === undefined || chunk === undefined) continue;
        const written = file.write(chunk);
        hash.update(chunk);
        await written;
      }
      await redis.xtrim(key, 'MINID', last);
    }
    await file?.sync();
    await redis.del(key);
  },
});
