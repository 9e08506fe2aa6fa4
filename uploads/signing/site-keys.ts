/**
 * The keys that seal the signatures of URLs. They are documents of a system collection, so all replicas of a site have
 * them, also after a restart. There is a new key every day; the previous one still opens what it sealed.
 */
import { StoreUnavailableError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Logger } from '../../common/logger.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import { documentValue, updatedAt } from '../../replica/crdt/document.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { sealingKeyBytes } from './sealing.ts';

const keysCollection = '__attachmentKeys';

interface SiteKey {
  readonly id: string;
  readonly bytes: Uint8Array;
  readonly madeAtMilliseconds: number;
}

export interface SiteKeysOptions {
  /** Must be ready. */
  readonly replica: Pick<Replica, 'live' | 'begin' | 'commit'>;
  readonly timers: Timers;
  readonly random: (bytes: number) => Uint8Array;
  readonly logger: Logger;
}

/** Resolves once there is a key, unless the replica cannot write at the moment. */
export async function openSiteKeys(options: SiteKeysOptions): Promise<SiteKeys> {
  const keys = new SiteKeys(options);
  const renewed = keys.renew();
  if (keys.all.length === 0) await renewed;
  return keys;
}

export class SiteKeys implements Disposable {
  readonly #options: SiteKeysOptions;
  readonly #documents: Disposable;
  /** The newest first. */
  #keys: readonly SiteKey[] = [];
  #next: Disposable | undefined;
  #isOver = false;

  constructor(options: SiteKeysOptions) {
    this.#options = options;
    const all = { collection: keysCollection, filter: undefined, order: [], first: undefined };
    const live = options.replica.live(all, ({ change }) => this.#read(change.after));
    this.#read(live.first().change.after);
    this.#documents = live;
  }

  get all(): readonly Uint8Array[] {
    return this.#keys.map(({ bytes }) => bytes);
  }

  /** @throws {StoreUnavailableError} the site has none yet */
  get newest(): Uint8Array {
    const [newest] = this.#keys;
    if (newest === undefined) throw new StoreUnavailableError('the site has no key for signed URLs yet', {}, 'read');
    return newest.bytes;
  }

  /** Creates a key whenever the newest one is too old, now and later. Never rejects. */
  async renew(): Promise<void> {
    const { timers, logger } = this.#options;
    // A key from a clock that was ahead would never grow old.
    const latest = timers.now() + attachmentLimits.siteKeyMilliseconds;
    const newest = this.#keys.find(({ madeAtMilliseconds }) => madeAtMilliseconds <= latest);
    const isOld =
      newest === undefined || timers.now() - newest.madeAtMilliseconds >= attachmentLimits.siteKeyMilliseconds;
    if (isOld) {
      await this.#make(newest).catch((err: unknown) => {
        logger.warn({ err }, 'the key for signed URLs could not be renewed; the former keys remain in use');
      });
    }
    this.#next?.[Symbol.dispose]();
    if (!this.#isOver) this.#next = timers.after(attachmentLimits.siteKeyLookMilliseconds, () => void this.renew());
  }

  [Symbol.dispose](): void {
    this.#isOver = true;
    this.#next?.[Symbol.dispose]();
    this.#documents[Symbol.dispose]();
  }

  /** @param kept stays beside the new key */
  async #make(kept: SiteKey | undefined): Promise<void> {
    const { replica, random } = this.#options;
    const former = this.#keys.filter((key) => key !== kept);
    const secret = Buffer.from(random(sealingKeyBytes)).toString('base64url');
    const transaction = replica.begin();
    try {
      transaction.request((writer, newId) => {
        for (const { id } of former) writer.remove(keysCollection, id);
        return writer.upsert(keysCollection, newId(), { secret }, 'MERGE', () => false);
      });
      await replica.commit(transaction);
    } finally {
      transaction.close();
    }
  }

  #read(documents: Iterable<StoredDocument>): void {
    this.#keys = Array.from(documents)
      .flatMap(keyIn)
      .sort((a, b) => b.madeAtMilliseconds - a.madeAtMilliseconds);
  }
}

function keyIn({ id, state }: StoredDocument): readonly SiteKey[] {
  const { secret } = documentValue(state);
  const bytes = Buffer.from(typeof secret === 'string' ? secret : '', 'base64url');
  return bytes.length === sealingKeyBytes ? [{ id, bytes, madeAtMilliseconds: millisecondsOf(updatedAt(state)) }] : [];
}
