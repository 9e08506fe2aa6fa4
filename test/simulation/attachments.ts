/** Replicas with attachments, in virtual time: random uploads, fetches, evictions, collections, crashes and cuts. */

import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedTransaction } from '../../access/guarded-transaction.ts';
import type { GuardedWriter } from '../../access/guarded-writer.ts';
import { anonymous } from '../../access/principal.ts';
import { allRights } from '../../access/rights.ts';
import { AttachmentNotFoundError } from '../../common/errors.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { namedAttachments } from '../../replica/crdt/attachments.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { Channel } from '../../replica/gossip/channel.ts';
import type { RequestResult } from '../../replica/transaction.ts';
import { AttachmentToken } from '../../replica/values/value.ts';
import { Collector } from '../../uploads/collector.ts';
import { recordUpload } from '../../uploads/http/upload.ts';
import { type Attachment, findAttachment } from '../../uploads/records/attachments.ts';
import { AttachmentService } from '../../uploads/service.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { there } from '../servers/there.ts';
import { sha256 } from '../uploads/blobs/contract.ts';
import { MemoryBlobs } from '../uploads/blobs/memory.ts';
import { patterned } from '../uploads/fixtures.ts';
import { never } from './connection.ts';
import type { Machine, Running } from './machine.ts';
import type { Process } from './process.ts';
import type { Span } from './random.ts';
import { World } from './world.ts';

const collection = 'notes';
const documents = ['a', 'b', 'c'] as const;
const undefinedCollections = checkDefinitions({});
const contents = [0, 10, 1_000, 600_000].map((length, index) => patterned(length, index + 1));

const day = 24 * 60 * 60 * 1_000;
/** A replica that is cut off for a month may bring documents whose attachments are gone. */
const mostDaysApart = 28;
const messageMilliseconds: Span = [0.2, 50];
const lostMessages = 0.02;

/** What one process has open for attachments. */
interface Serving {
  readonly running: Running;
  readonly attachments: AttachmentService;
  readonly collector: Collector;
}

interface Place {
  readonly machine: Machine;
  /** Outlives the process, as a disk does. */
  readonly blobs: MemoryBlobs;
  serving: Serving | undefined;
  received: ((bytes: Uint8Array) => void) | undefined;
}

class Site {
  readonly world: World;
  readonly places: readonly Place[];
  /** The ids of attachments that somebody was told of. */
  readonly known = new Set<string>();
  #uploading = 0;
  #daysApart = 0;

  constructor(seed: number) {
    this.world = new World({ seed, isTraced: false });
    this.places = Array.from({ length: 3 }, () => {
      const machine = this.world.addMachine({ disk: true });
      const blobs = new MemoryBlobs(() => machine.clock.now());
      return { machine, blobs, serving: undefined, received: undefined };
    });
    this.world.onReady = (machine) =>
      void this.#open(
        there(
          this.places.find((place) => place.machine === machine),
          'place of a machine',
        ),
      );
    for (const { machine } of this.places) this.world.start(machine);
  }

  get isWhole(): boolean {
    return this.world.isQuiet && this.places.every((place) => this.servingAt(place)?.running.replica.status.connected);
  }

  /** Undefined while the process does not run, or is not ready. */
  servingAt({ machine, serving }: Place): Serving | undefined {
    return serving?.running === machine.serving ? serving : undefined;
  }

  /** Uploads a file, and puts it into a document. */
  async upload({ running: { replica }, attachments }: Serving, content: Uint8Array, document: string): Promise<void> {
    this.#uploading += 1;
    try {
      await using uploads = attachments.beginUploads(() => {});
      await uploads.receive('file', Readable.from([content]), 'a.txt', 'text/plain');
      const [received] = await uploads.keep();
      const { file } = there(received, 'uploaded file');
      const { attachment } = await recordUpload({ replica, rightsOf: () => allRights }, anonymous, uploads, file, {});
      this.known.add(attachment.id);
      await this.write(replica, (writer) => putting(writer, document, attachment.id));
    } finally {
      this.#uploading -= 1;
    }
  }

  async write(replica: Running['replica'], request: (writer: GuardedWriter) => RequestResult): Promise<void> {
    const transaction = replica.begin();
    try {
      new GuardedTransaction(transaction, allRights, undefined).request(request);
      await replica.commit(transaction);
    } finally {
      transaction.close();
    }
  }

  /** Deletes the bytes of an attachment, unless they may be the only ones. */
  async evict(place: Place, { attachments }: Serving, record: Attachment): Promise<void> {
    const others = this.places.filter((other) => other !== place);
    const sizes = await Promise.all(others.map(({ blobs }) => blobs.size(record.sha256)));
    // An upload that fails deletes its bytes.
    if (this.#uploading > 0 || sizes.every((size) => size === undefined)) return;
    await attachments.evict(record);
  }

  /** Lets days pass, unless a replica would be cut off for too long. */
  age(days: number): void {
    if (this.isWhole) this.#daysApart = 0;
    if (this.#daysApart + days > mostDaysApart) return;
    this.#daysApart += days;
    for (const { machine } of this.places) machine.clock.jump(days * day);
  }

  find({ running }: Serving, id: string): Attachment | undefined {
    using view = running.replica.read();
    return findAttachment(new GuardedReader(view, allRights, undefined), id);
  }

  async #open(place: Place): Promise<void> {
    const { machine, blobs: disk } = place;
    const running = there(machine.running, 'process that is ready');
    const { replica, process } = running;
    const { timers } = process;
    const blobs = whileAlive(disk, process);
    const attachments = new AttachmentService({
      id: () => replica.id,
      channel: () => this.#channelOf(place, running),
      blobs,
      peers: () => replica.status.peers.map(({ id }) => id),
      lastWriteAt: () => replica.status.lastWriteAtMilliseconds,
      timers,
      random: (bytes) => this.world.random.bytes(bytes),
      logger: silentLogger,
      publicUrl: undefined,
      openSignedUrls: undefined,
      maximumUploadBytes: Number.MAX_SAFE_INTEGER,
    });
    await attachments.start();
    const collector = new Collector({ replica, blobs, attachments, timers, logger: silentLogger });
    place.serving = { running, attachments, collector };
  }

  #channelOf(place: Place, { process, replica }: Running): Channel {
    const { scheduler, random } = this.world;
    return {
      send: async (to, given) => {
        if (!process.isAlive) return never();
        if (!place.machine.link.isUp) throw new Error('cut off');
        // The sender may reuse its bytes after the call.
        const bytes = Uint8Array.from(given);
        for (const other of this.places) {
          const isAsked = to === undefined || to === other.machine.running?.replica.id;
          if (!isAsked || random.chance(lostMessages)) continue;
          scheduler.after(random.within(messageMilliseconds), () => {
            const { running, link } = other.machine;
            if (place.machine.link.isUp && link.isUp) running?.process.deliver(() => other.received?.(bytes));
          });
        }
      },
      subscribe: async (received) => {
        place.received = (bytes) => {
          if (place.machine.running?.replica === replica) received(bytes);
        };
        return {
          async [Symbol.asyncDispose]() {
            place.received = undefined;
          },
        };
      },
    };
  }
}

/** @throws {AttachmentNotFoundError} */
function putting(writer: GuardedWriter, document: string, attachment: string) {
  if (findAttachment(writer, attachment) === undefined) throw new AttachmentNotFoundError(attachment);
  return writer.upsert(collection, document, { file: new AttachmentToken(attachment) }, 'MERGE', () => false);
}

/** The store, as a process uses it: it does nothing more once it is dead. */
function whileAlive(blobs: MemoryBlobs, process: Process): MemoryBlobs {
  return new Proxy(blobs, {
    get(_, name) {
      const member: unknown = Reflect.get(blobs, name);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]) => (process.isAlive ? member.apply(blobs, args) : never());
    },
  });
}

export interface Outcome {
  /** Attachments that a document contains at the end, and that the replicas have then. */
  readonly fetched: number;
  /** Attachments that were removed because no document contained them. */
  readonly removed: number;
}

/**
 * Runs one random schedule.
 * @throws {Error} at the end, a replica cannot fetch an attachment that a document contains, or its bytes are others
 */
export async function runAttachments(seed: number): Promise<Outcome> {
  const site = new Site(seed);
  const { world, places } = site;
  const { random } = world;
  const pass = (milliseconds: number) => world.run(() => false, milliseconds);
  const settle = async () => {
    if (!(await world.run(() => site.isWhole, 120_000))) throw new Error('not at rest within two minutes');
  };
  await settle();
  for (let steps = 5 + random.below(25); steps > 0; steps -= 1) {
    await pass(random.below(3_000));
    const place = random.pick(places);
    const serving = site.servingAt(place);
    if (serving !== undefined) await act(site, place, serving);
    else if (place.machine.running === undefined) world.start(place.machine);
    if (random.chance(0.3)) site.age(1 + random.below(20));
  }

  for (const { machine } of places) {
    world.mend(machine);
    if (machine.running === undefined) world.start(machine);
  }
  await settle();
  for (let months = 0; months < 3; months += 1) {
    site.age(mostDaysApart);
    for (const place of places) await world.until(there(site.servingAt(place), 'replica at rest').collector.collect());
    await settle();
  }
  const fetched = new Set<string>();
  let removed = 0;
  for (const place of places) {
    const serving = there(site.servingAt(place), 'replica at rest');
    removed += serving.collector.counters.attachmentsRemoved;
    using view = serving.running.replica.read();
    const named = [...view.all(collection)].flatMap(({ state }) => namedAttachments(state));
    for (const id of new Set(named)) {
      const record = there(site.find(serving, id), `the record of an attachment in a document`);
      const hasBytes = () => serving.attachments.fetch(record).then(({ status }) => status === 'COMPLETED');
      for (let tries = 0; tries < 60 && !(await world.until(hasBytes())); tries += 1) await pass(1_000);
      const bytes = await buffer(there(await place.blobs.open(record.sha256), 'the bytes of an attachment'));
      if (sha256(bytes) !== record.sha256) throw new Error('an attachment has other bytes');
      fetched.add(id);
    }
  }
  return { fetched: fetched.size, removed };
}

/** Lets one replica, or a client of it, do something at random. */
async function act(site: Site, place: Place, serving: Serving): Promise<void> {
  const { world, known } = site;
  const { random } = world;
  const { running, attachments, collector } = serving;
  const id = known.size === 0 ? undefined : random.pick([...known]);
  const record = id === undefined ? undefined : site.find(serving, id);
  const document = random.pick(documents);
  // Clients are told of errors; they, and the answers of a process that died, are nobody's concern here.
  const begin = (work: Promise<unknown>) => void work.catch(() => undefined);
  switch (random.pick(['upload', 'upload', 'use', 'remove', 'fetch', 'evict', 'collect', 'collect', 'crash', 'cut'])) {
    case 'upload':
      begin(site.upload(serving, random.pick(contents), document));
      break;
    case 'use':
      if (id) begin(site.write(running.replica, (writer) => putting(writer, document, id)));
      break;
    case 'remove':
      begin(
        site.write(running.replica, (writer) =>
          atOnce(writer.remove(collection, document, undefinedCollections)) ? ['removed'] : [],
        ),
      );
      break;
    case 'fetch':
      if (record) begin(attachments.fetch(record));
      break;
    case 'evict':
      if (record) await world.until(site.evict(place, serving, record));
      break;
    case 'collect':
      begin(collector.collect());
      break;
    case 'crash':
      world.crash(place.machine);
      break;
    case 'cut':
      world.cut(place.machine);
      world.scheduler.after(random.below(20_000), () => world.mend(place.machine));
      break;
  }
}
