/**
 * One attempt to write a backup to a place, and what keeps several apart. A run writes its marker, and only then looks
 * for those of others. So of a run that counts on a file and one that deletes files, at least one sees the other.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm, rmdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { makePrivate, privateFile, privateFolder } from '../../common/files/private.ts';
import { backupLimits } from '../../common/limits/backups.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import { type Backup, backupsIn, blobsFolder, descriptionFile, isBackupName, nameAfter } from './backup-list.ts';
import { removeEmpty, unfinishedFolder, volumeEntries } from './folders.ts';
import type { Place } from './place-port.ts';

/** Tells a place of backups from one that only has files with the same names, even before its first is finished. */
const signFile = 'tideline-backups.txt';
const sign = 'Backups of a Tideline site, which share blobs/. See `tideline backup --list` and `tideline restore`.\n';

type Marker = 'running' | 'deleting';

export type Maker =
  | { readonly kind: 'command' }
  | {
      readonly kind: 'schedule';
      /** Marks the backups of this site's schedule, which deletes no others. */
      readonly series: string;
      /** A local folder in which a backup's files are written before their upload to a bucket. */
      readonly scratch: string;
    };

/** Begins the name under which a scheduled run is in `unfinished`. */
const scheduledPrefix = 'scheduled-';

const unfinishedNameOf = (name: string, { kind }: Maker): string =>
  kind === 'schedule' ? `${scheduledPrefix}${name}` : name;

export class BackupRun implements AsyncDisposable {
  readonly place: Place;
  readonly name: string;
  readonly maker: Maker;
  /** A folder on this machine, from which the place takes files. */
  readonly work: string;
  /** Whether this is the command's first backup in a folder. */
  isAtTop = false;
  readonly #unfinishedName: string;
  readonly #created: string | undefined;
  #renewal: Disposable | undefined;
  #renewed: Promise<void> = Promise.resolve();
  #markers: readonly Marker[] = [];

  private constructor(place: Place, name: string, maker: Maker, work: string, created: string | undefined) {
    this.place = place;
    this.name = name;
    this.maker = maker;
    this.work = work;
    this.#unfinishedName = unfinishedNameOf(name, maker);
    this.#created = created;
  }

  /** @throws {ConfigurationError} the place has something else, or another run is deleting files */
  static async begin(place: Place, timers: Timers, maker: Maker = { kind: 'command' }): Promise<BackupRun> {
    const names = await place.names();
    checkOwn(place, names);
    if (place.folder !== undefined) for (const own of names.filter(holdsData)) makePrivate(place.locate(own));
    const newest: Backup | undefined = (await backupsIn(place)).at(-1);
    const name = nameAfter(newest, timers.now(), randomBytes(2).toString('hex'));
    const work = await workFolderFor(place, name, maker);
    const run = new BackupRun(place, name, maker, work, await mkdir(work, { ...privateFolder, recursive: true }));
    try {
      await run.mark('running');
      run.#renewEvery(timers);
      const others = await run.others();
      const deleting = others.find((path) => path.endsWith('/deleting'));
      if (deleting !== undefined) {
        const remedy = `try again, or delete ${place.locate(deleting)} if that command was killed`;
        throw new ConfigurationError([`Another command is deleting old backups: ${remedy}`]);
      }
      const mayBeAtTop = maker.kind === 'command' && place.folder !== undefined;
      run.isAtTop = mayBeAtTop && others.length === 0 && (await backupsIn(place)).length === 0;
      if (!run.isAtTop && !names.includes(signFile)) await run.write(signFile, sign);
      return run;
    } catch (error) {
      await run[Symbol.asyncDispose]();
      throw error;
    }
  }

  newFile(): string {
    return join(this.work, randomUUID());
  }

  async write(path: string, content: string): Promise<void> {
    const file = this.newFile();
    await writeFile(file, content, privateFile);
    await this.place.take(file, path);
  }

  async mark(marker: Marker): Promise<void> {
    this.#markers = [...this.#markers, marker];
    await this.write(this.#pathOf(marker), '');
  }

  /** Deletes what dead runs have left. @returns the paths of the markers of the runs that are alive */
  async others(): Promise<readonly string[]> {
    const runs = await unfinishedRunsIn(this.place);
    // The place's own clock judges.
    const now = runs.get(this.#unfinishedName)?.writtenAt ?? 0;
    runs.delete(this.#unfinishedName);
    const alive: string[] = [];
    for (const [name, { paths, writtenAt }] of runs) {
      // Only the holder of a lease runs the schedule, so its earlier runs are over. Otherwise a server that crashes
      // again and again would leave a copy of its store each time.
      const isSuperseded = this.maker.kind === 'schedule' && name.startsWith(scheduledPrefix);
      const isSilent = writtenAt < now - backupLimits.backupDeadMilliseconds;
      if (isSuperseded || isSilent) await this.#clear(name, paths);
      else alive.push(...paths);
    }
    // A backup needs no permission to list unfinished uploads, so a refusal does not stop it.
    if (runs.size > 0 && alive.length === 0) await this.place.removeParts?.(isOfBackups, now).catch(() => {});
    return alive;
  }

  /** The markers go last, so the next run finds whatever this one fails to delete. */
  async #clear(unfinishedName: string, paths: readonly string[]): Promise<void> {
    const { place } = this;
    await removeUndescribed(place, unfinishedName.replace(scheduledPrefix, ''));
    if (place.folder === undefined) for (const path of paths) await place.remove(path);
    else await rm(join(place.folder, unfinishedFolder, unfinishedName), { recursive: true, force: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#renewal?.[Symbol.dispose]();
    await this.#renewed;
    await removeUndescribed(this.place, this.name).catch(() => {});
    await rm(this.work, { recursive: true, force: true });
    // A marker that stays counts as dead later.
    for (const marker of this.#markers) await this.place.remove(this.#pathOf(marker)).catch(() => {});
    if (this.place.folder === undefined) return;
    await rmdir(dirname(this.work)).catch(() => {});
    if (this.#created !== undefined) await removeEmpty(this.place.folder, this.#created);
  }

  #pathOf(marker: Marker): string {
    return `${unfinishedFolder}/${this.#unfinishedName}/${marker}`;
  }

  #renewEvery(timers: Timers): void {
    this.#renewal = timers.after(backupLimits.backupMarkerMilliseconds, () => {
      this.#renewed = this.#renewed.then(() => this.write(this.#pathOf('running'), '')).catch(() => {});
      this.#renewEvery(timers);
    });
  }
}

/** The files of each run in `unfinished`, and when the newest of them was written. */
async function unfinishedRunsIn(place: Place) {
  const runs = new Map<string, { readonly paths: string[]; writtenAt: number }>();
  for await (const { path, writtenAt } of place.list(unfinishedFolder)) {
    const [, name = ''] = path.split('/');
    const run = runs.getOrInsertComputed(name, () => ({ paths: [], writtenAt }));
    run.paths.push(path);
    run.writtenAt = Math.max(run.writtenAt, writtenAt);
  }
  return runs;
}

function isOfBackups(path: string): boolean {
  const [top = ''] = path.split('/');
  return top === blobsFolder || isBackupName(top);
}

async function workFolderFor({ folder }: Place, name: string, maker: Maker): Promise<string> {
  if (folder !== undefined) return join(folder, unfinishedFolder, unfinishedNameOf(name, maker));
  return await mkdtemp(join(maker.kind === 'schedule' ? maker.scratch : tmpdir(), 'tideline-backup-'));
}

/** Deletes the store of a run that has ended before it wrote its description. */
async function removeUndescribed(place: Place, name: string): Promise<void> {
  if (!isBackupName(name)) return;
  const paths: string[] = [];
  for await (const { path } of place.list(name)) paths.push(path);
  if (paths.includes(`${name}/${descriptionFile}`)) return;
  for (const path of paths) await place.remove(path);
}

/** A data folder and a BLOB_STORE have files of the same names, which `--keep` would delete. */
function checkOwn(place: Place, names: readonly string[]): void {
  const lock = `${storeFile}-lock`;
  if ((names.includes(descriptionFile) || names.includes(signFile)) && !names.includes(lock)) return;
  const own = names.includes(unfinishedFolder) ? [unfinishedFolder, blobsFolder, storeFile] : [];
  const other = names.find((name) => !own.includes(name) && !volumeEntries.has(name) && !isBackupName(name));
  if (other === undefined) return;
  const problem = `${place.locate('')} is not empty (it has ${JSON.stringify(other)}), and is no place of backups`;
  throw new ConfigurationError([`the backup: ${problem}: name a new one`]);
}

const holdsData = (name: string): boolean => name === storeFile || name === blobsFolder || isBackupName(name);
