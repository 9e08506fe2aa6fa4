/** Tells the admin how far erasures are, and which places they do not reach. */

import { attachmentLimits } from '../../common/limits/attachments.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { each } from '../../replica/environment/turns.ts';
import { droppedWritesCollection, erasuresCollection, tombstoneId } from '../../replica/erasure/tombstones.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { ErasurePlace, ErasurePreview, ErasureReport, ErasureReports } from '../../resolvers/erasure-report.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import type { Links } from '../../resolvers/link-status.ts';
import type { Configuration } from '../config/configuration.ts';
import { receiptId, receiptsCollection } from '../sites/erasure-scope.ts';
import { lostFiles } from './files.ts';
import { countsOf, filesOf, isClearing, planOf } from './plan.ts';
import { blank, documentsOf, type Erasure, erasureIn, fieldsOf, type Site } from './records.ts';
import { Survey } from './survey.ts';

export interface ReportsOptions extends Site {
  readonly timers: Timers;
  readonly collector: { readonly erasedBlobsLeft: number };
  readonly links: Pick<Links, 'spokes'>;
  readonly configuration: Pick<Configuration, 'redisUrl' | 'auditFile' | 'blobStore' | 'bucket' | 'snapshotBucket'>;
}

const unusedDays = (attachmentLimits.unusedMilliseconds + attachmentLimits.expiredKeepMilliseconds) / 86_400_000;

const atWork = 'The work is under way.';
const isAway = 'It finishes on its return. If it is gone for good, delete its data';

export class Reports implements ErasureReports {
  readonly #options: ReportsOptions;

  constructor(options: ReportsOptions) {
    this.#options = options;
  }

  async preview(name: DocumentName): Promise<ErasurePreview> {
    const { turns, watches } = this.#options.replica;
    const survey = await Survey.of(this.#options);
    const erasure = { ...blank, ...name, key: tombstoneId(name), time: Number.POSITIVE_INFINITY };
    const tasks = await turns.inBackground(planOf(this.#options, erasure, survey));
    const files = new Set<string>();
    const addFiles = (task: DocumentName) => {
      for (const file of filesOf(survey, task, watches.reader.get(task.collection, task.id))) files.add(file);
    };
    await turns.inBackground(each(tasks, (task) => isClearing(task) || addFiles(task)));
    const exists = watches.reader.get(name.collection, name.id) !== undefined;
    const isKnown = exists || tasks.length > 1 || survey.gone.has(keyOf(name));
    const personal = tasks.find((task) => !isClearing(task) && /[^@\s]@[^@\s]+\.\w/.test(task.id));
    const warning =
      personal && `The id ${JSON.stringify(personal.id)} looks like an email address, and the site keeps ids for good.`;
    return { exists, warning, counts: isKnown ? countsOf(tasks) : [], files: files.size };
  }

  of(record: StoredDocument): ErasureReport {
    const erasure = erasureIn(record.id, record);
    const { collection, id, counts, files, round } = erasure;
    const status = erasure.removed < round ? undefined : this.#options.replica.forgetting.status(erasure.forgetting);
    const replicas = status?.replicas.filter(({ state }) => state !== 'DONE') ?? [];
    const pending = [
      ...(status?.isSiteDone === false ? [{ place: 'the log and the snapshots', remedy: atWork }] : []),
      ...replicas.map(({ name, state }) => ({
        place: `replica ${name}`,
        remedy: state === 'AWAY' ? `${isAway} folder.` : atWork,
      })),
      ...(status ? this.#spokes(erasure) : []),
    ];
    const isAtWork = erasure.forgotten < round || pending.some(({ remedy }) => remedy === atWork);
    return {
      collection,
      id,
      counts,
      files,
      pending,
      outOfReach: [...this.#oldVersions(erasure), ...this.#outOfReach(status?.leftSnapshots)],
      state: !status ? 'REMOVING' : isAtWork ? 'FORGETTING' : pending.length > 0 ? 'WAITING' : 'DONE',
      requestedAtMilliseconds: millisecondsOf(erasure.time),
      problem: erasure.problem ?? status?.replicas.find(({ problem }) => problem && isAtWork)?.problem,
    };
  }

  async latest(count: number): Promise<readonly ErasureReport[]> {
    const records: [time: number, StoredDocument][] = [];
    for await (const record of documentsOf(this.#options.replica, erasuresCollection)) {
      const { collection, time } = erasureIn(record.id, record);
      if (collection !== '') records.push([time, record]);
    }
    records.sort(([a], [b]) => b - a);
    return records.slice(0, count).map(([, record]) => this.of(record));
  }

  async findings(): Promise<readonly Finding[]> {
    const found: Finding[] = [];
    for await (const record of documentsOf(this.#options.replica, erasuresCollection)) {
      const { collection, id, state, problem, pending } = this.of(record);
      if (state === 'DONE') continue;
      const name = collection === '' ? 'An erasure of the hub' : `The erasure of ${collection} ${JSON.stringify(id)}`;
      const left = pending.map(({ place, remedy }) => `It waits for ${place}. ${remedy}`).join(' ') || atWork;
      found.push({
        kind: problem ? 'fault' : 'advice',
        text: problem ? `${name} is not finished: ${problem}.` : `${name} is not finished. ${left}`,
      });
    }
    for await (const record of documentsOf(this.#options.replica, droppedWritesCollection)) {
      const { collection, id, time } = fieldsOf(record);
      const droppedAt = millisecondsOf(Number(time));
      if (this.#options.timers.now() - droppedAt > attachmentLimits.expiredKeepMilliseconds) continue;
      const text = `A client's late write to the erased ${collection} ${JSON.stringify(id)}, or below it, was dropped at ${new Date(droppedAt).toISOString()}: if it meant a new document, its user must write it again.`;
      found.push({ kind: 'advice', text });
    }
    const { erasedBlobsLeft } = this.#options.collector;
    const text = `The daily cleanup has left the bytes of erased files (${erasedBlobsLeft}), as a user may have added them anew: keep all replicas connected for the next one.`;
    if (erasedBlobsLeft > 0) found.push({ kind: 'advice', text });
    return [...found, ...(await lostFiles(this.#options.replica))];
  }

  #spokes({ key, removedAt }: Erasure): readonly ErasurePlace[] {
    const { reader } = this.#options.replica.watches;
    return this.#options.links.spokes().flatMap(({ name, state }) => {
      const receipt = fieldsOf(reader.get(receiptsCollection, receiptId(key, name)));
      const left = (remedy: string) => [{ place: `spoke ${name}`, remedy }];
      if (receipt.spoke === name && receipt.follows === removedAt)
        return receipt.obstacle ? left(`The spoke reports that ${receipt.obstacle}.`) : [];
      if (state === 'OFFLINE') return left(`${isAway}, and send forgetSpoke.`);
      return left(state === 'PAUSED' ? 'Its link is paused. Run tideline doctor there.' : atWork);
    });
  }

  /** The old versions that a bucket with versioning may still keep of erased objects. */
  #oldVersions({ keptVersions, forgotten, round }: Erasure): readonly ErasurePlace[] {
    const { bucket, snapshotBucket } = this.#options.configuration;
    const place = 'old versions in a bucket';
    if (keptVersions === null) {
      const remedy = 'An earlier release made this erasure. If a bucket has versioning, delete them at your provider.';
      return forgotten === round && (bucket || snapshotBucket) ? [{ place, remedy }] : [];
    }
    const { addresses, unlisted, reason } = keptVersions;
    if (addresses.length === 0) return [];
    const sentences = [
      `The provider has not deleted them (${reason}).`,
      'Delete them there, or allow s3:ListBucketVersions and s3:DeleteObjectVersion and erase again.',
      `Their keys begin with ${addresses.join(', ')}.`,
    ];
    if (unlisted > 0) sentences.push(`This list leaves out ${unlisted} more.`);
    return [{ place, remedy: sentences.join(' ') }];
  }

  #outOfReach(leftSnapshots: string | undefined): readonly ErasurePlace[] {
    const { configuration, definitions, replica } = this.#options;
    const sinks = replica.events.sinks().join(', ');
    const places: readonly (readonly [applies: unknown, place: string, remedy: string])[] = [
      [
        true,
        'older backups and exports',
        'Make a new backup, and delete the older ones. A restore repeats the erasures that a newer backup has.',
      ],
      [
        configuration.redisUrl,
        "Redis' own files",
        'Run BGREWRITEAOF and BGSAVE at Redis and at its replicas. If a managed Redis refuses them, ask its provider when it replaces its files, and delete its older backups.',
      ],
      [configuration.redisUrl, 'replicas that are away for over a week', 'Start them, or delete their data folders.'],
      [
        leftSnapshots,
        `the snapshots of another site, or of an earlier log (${leftSnapshots})`,
        'If another site uses them, erase there too. Otherwise delete them.',
      ],
      [
        configuration.blobStore,
        "old versions and backups of the application's blobStore",
        'If its service keeps any, delete them there.',
      ],
      [
        true,
        'uploads that no document names, such as those of refused writes',
        `The cleanup deletes them after about ${unusedDays} days. An erasure with a subject deletes that user's uploads at once.`,
      ],
      [true, 'snapshots of disks', 'If your provider takes any, delete the older ones there.'],
      [configuration.auditFile, 'the audit log', 'It keeps subjects, addresses and ids until you rotate it.'],
      [
        definitions.plugins,
        'the stores of plugins, such as a response cache',
        "Delete the cache's entries in its store, or restart each replica if they are in memory. Also delete what plugins have logged or sent elsewhere.",
      ],
      [sinks, `the receivers of sinks (${sinks})`, 'They must delete their copies when a change is marked as erased.'],
      [
        true,
        'devices that are offline or signed out',
        'They drop their copies at their next sync, or when the app clears its client.',
      ],
      [
        true,
        'ids and subjects',
        'The site keeps the ids of erased documents, and the subject of whoever wrote other documents. Keep personal data out of both.',
      ],
    ];
    return places.flatMap(([applies, place, remedy]) => (applies ? { place, remedy } : []));
  }
}
