/**
 * What a release left behind, as files in test/releases/<commit>. make.ts writes them; nobody changes them afterwards.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import type { BrowserContext } from 'playwright-core';
import type { RedisDump } from './redis-dump.ts';

/** The files of a folder in base64, by their paths in it. */
export type Files = Readonly<Record<string, string>>;

export interface Request {
  readonly query: string;
  readonly variables?: object;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A site as a release stored it, and what the release answered. */
export interface StoredSite {
  /** Milliseconds since 1970. Tests set their clock to it, as tokens and idempotency keys expire. */
  readonly madeAt: number;
  /** Those of the release's own collections.ts by default. */
  readonly definitions?: string;
  readonly settings?: Readonly<Record<string, string>>;
  /** The `HUB_TOKEN` of a spoke. */
  readonly hubToken?: string;
  readonly folder?: Files;
  readonly redis?: RedisDump;
  readonly backup?: Files;
  readonly answers: readonly (Request & { readonly data: unknown })[];
  /** The bytes of attachments in base64, by their ids. */
  readonly downloads?: Files;
  /** A causality token from before the documents were migrated. */
  readonly beforeMigration?: string;
  /** A token, and the document that the first transaction after it wrote. */
  readonly resume?: { readonly after: string; readonly id: string };
}

/** What the adapters of a release stored in a browser, and their server at that moment. */
export interface StoredProfile {
  readonly site: StoredSite;
  /** `localStorage`, and all databases of IndexedDB. */
  readonly stores: Awaited<ReturnType<BrowserContext['storageState']>>['origins'][number];
  readonly hasTexts: boolean;
  readonly keepsRefusals: boolean;
}

/** The folder of a release's `fileStorage`, and the device's server at that moment. */
export interface StoredDevice {
  readonly site: StoredSite;
  readonly folder: Files;
}

/** The folder of a device at a spoke, and both sites at that moment. */
export interface StoredTill {
  readonly hub: StoredSite;
  readonly spoke: StoredSite;
  readonly folder: Files;
}

/** Definitions that a release served, and its schema for them. */
export interface ServedSchema {
  readonly definitions: string;
  readonly sdl: string;
}

const here = import.meta.dirname;

/** The commit of the release whose programs keep working. */
export const lastRelease = 'c20064ec';

export const releases = (): readonly string[] =>
  readdirSync(here, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));

export const pathOf = (release: string, ...file: readonly string[]): string => join(here, release, ...file);

const siteFile = /^site-(.+)\.json\.br$/;

/** @returns such as `embedded` */
export const sitesOf = (release: string): readonly string[] =>
  readdirSync(pathOf(release)).flatMap((file) => siteFile.exec(file)?.[1] ?? []);

const unpacked = (release: string, name: string): string =>
  brotliDecompressSync(readFileSync(pathOf(release, `${name}.json.br`))).toString();

export const readSite = (release: string, name: string): StoredSite => JSON.parse(unpacked(release, `site-${name}`));

/** The release's own collections.ts. */
export const readCollections = (release: string): string => JSON.parse(unpacked(release, 'collections'));

/** Only the last release has this fixture, and those of its members and its surface. */
export const readSchemas = (): readonly ServedSchema[] => JSON.parse(unpacked(lastRelease, 'schemas'));

export const hasFixture = (release: string, name: string): boolean => existsSync(pathOf(release, `${name}.json.br`));

export const hasProfile = (release: string): boolean => hasFixture(release, 'browser');

export const readProfile = (release: string, app = 'browser'): StoredProfile => JSON.parse(unpacked(release, app));

export const readTill = (release: string): StoredTill => JSON.parse(unpacked(release, 'till'));

/** @param kind one of `storageKinds` */
export const readDevice = (release: string, kind: string): StoredDevice =>
  JSON.parse(unpacked(release, `device-${kind}`));

/** The paths of members.ts. */
export const readMembers = (): readonly string[] => JSON.parse(unpacked(lastRelease, 'members'));

export async function writePacked(release: string, name: string, json: unknown): Promise<void> {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  await writeFile(pathOf(release, `${name}.json.br`), brotliCompressSync(JSON.stringify(json), { params }));
}

/** Without LMDB's lock file, which is of the machine and is made anew. */
export async function readFiles(folder: string): Promise<Files> {
  const files: Record<string, string> = {};
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile() && !path.endsWith('-lock')) files[relative(folder, path)] = await readFile(path, 'base64');
  }
  return files;
}

export async function writeFiles(folder: string, files: Files): Promise<void> {
  for (const [path, bytes] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), bytes, 'base64');
  }
}
