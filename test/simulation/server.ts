/** A host of Redis whose log an oracle follows. */
import type { BucketChecks } from './bucket-checks.ts';
import { emptyHistory, type History, Oracle, type OracleObserver } from './oracle.ts';
import { emptyRedis, type RedisContents } from './redis.ts';
import { RedisHost } from './redis-host.ts';
import type { Scheduler } from './scheduler.ts';

export interface SavedServer {
  readonly contents: RedisContents;
  readonly history: History;
}

export const emptyServer: SavedServer = { contents: emptyRedis, history: emptyHistory };

export class Server extends RedisHost {
  /** The contents that follow from the log alone. */
  readonly oracle: Oracle;

  constructor(scheduler: Scheduler, observer: OracleObserver, buckets: () => BucketChecks | undefined) {
    super(scheduler, {
      published: (entry) => this.oracle.appended(entry),
      begun: () => this.oracle.begun(this.redis, (generation) => buckets()?.chunksOf(generation)),
      named: (manifest) => buckets()?.named(manifest),
    });
    this.oracle = new Oracle(observer);
  }

  /** @returns a copy of the present contents, for `setBack` */
  save(): SavedServer {
    return { contents: this.redis.contents, history: this.oracle.save() };
  }

  setBack({ contents, history }: SavedServer): void {
    this.redis.setBack(contents);
    this.oracle.setBack(history);
  }
}
