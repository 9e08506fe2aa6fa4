/** Downloads, uploads and transfers of large files: of Tideline, and of others that do a part of the same. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { transferLimits } from '../../common/limits/transfers.ts';
import { startBucket } from '../../test/servers/bucket.ts';
import type { Compiled } from '../children.ts';
import { Child } from '../site/child.ts';
import type { Site } from '../site/site.ts';
import type { Download, Upload } from './client.ts';
import { type Cost, costOf } from './costs.ts';
import { startNginx } from './nginx.ts';
import { peakMegabytes, resetPeaks } from './processes.ts';

export const works = [
  'download',
  'upload in a form',
  'resumable upload',
  'replica to replica',
  'with a bucket',
] as const;
export type Work = (typeof works)[number];
export type Record = (work: Work, subject: string, cost: Cost) => void;

export interface StoredFile {
  readonly id: string;
  readonly sha256: string;
}

/** Megabytes of a server that has had no request: the peak of its start, and what it has a minute later. */
export interface IdleMemory {
  readonly atStart: number;
  readonly settled: number;
}

/** V8 returns the memory that a start needed after about half of this time. */
const settleMilliseconds = 60_000;

/** One client, and the site that it uses. */
export class Files implements AsyncDisposable {
  readonly #site: Site;
  readonly #compiled: Compiled;
  readonly #folder: string;
  readonly #bytes: number;
  readonly #client: Child;

  /** @param site of two replicas @param folder for temporary files, with those of the site */
  constructor(site: Site, compiled: Compiled, folder: string, bytes: number) {
    this.#site = site;
    this.#compiled = compiled;
    this.#folder = folder;
    this.#bytes = bytes;
    this.#client = new Child(compiled.start('bench/attachments/client', []));
  }

  /** Uploads a file to the first replica. */
  async upload(): Promise<StoredFile> {
    return await this.#uploadTo((await this.#replica(0)).port);
  }

  async #uploadTo(port: number): Promise<StoredFile> {
    const upload = { port, path: '/attachments', bytes: this.#bytes } satisfies Upload;
    const answer = String(await this.#client.ask('uploadForm', upload));
    const [, id = ''] = /"id":"(\w+)"/.exec(answer) ?? [];
    const [, sha256 = ''] = /"sha256":"(\w+)"/.exec(answer) ?? [];
    return { id, sha256 };
  }

  async downloads(rounds: number, record: Record): Promise<void> {
    const { id, sha256 } = await this.upload();
    const file = readdirSync(this.#folder, { recursive: true, encoding: 'utf8' }).find((path) => path.endsWith(sha256));
    const own = await this.#replica(0);
    await using nginx = await startNginx(this.#folder, this.#folder);
    const subjects = {
      tideline: { processId: own.processId, port: own.port, path: `/attachments/${id}` },
      nginx: { processId: nginx.processId, port: nginx.port, path: `/${file}` },
    };
    for (let round = 0; round < rounds; round += 1)
      for (const [subject, { processId, port, path }] of Object.entries(subjects)) {
        const download = () => this.#client.ask('download', { port, path } satisfies Download);
        record('download', subject, await costOf([processId], this.#bytes, download));
      }
  }

  async uploads(rounds: number, record: Record): Promise<void> {
    const own = await this.#replica(0);
    await using multer = await this.#beside('multer');
    await using tus = await this.#beside('tus');
    const form = [
      { subject: 'tideline', ...own, path: '/attachments' },
      { subject: 'multer', ...multer, path: '/' },
    ];
    const resumable = [
      { subject: 'tideline', ...own, path: '/attachments/uploads' },
      { subject: '@tus/server', ...tus, path: '/files' },
    ];
    const bytes = this.#bytes;
    const take = async (work: Work, question: string, servers: typeof form) => {
      for (const { subject, processId, port, path } of servers) {
        const upload = () => this.#client.ask(question, { port, path, bytes } satisfies Upload);
        record(work, subject, await costOf([processId], bytes, upload));
      }
    };
    for (let round = 0; round < rounds; round += 1) {
      await take('upload in a form', 'uploadForm', form);
      await take('resumable upload', 'uploadTus', resumable);
      for (const { folder } of [multer, tus]) for (const file of readdirSync(folder)) rmSync(join(folder, file));
    }
  }

  async transfers(rounds: number, record: Record): Promise<void> {
    const replicas = [await this.#replica(0), await this.#replica(1)].map(({ processId }) => processId);
    const { url } = this.#site.redis;
    const endOfStream = (...args: string[]) =>
      new Child(this.#compiled.start('bench/attachments/servers/stream', [url, ...args]));
    const file = join(this.#folder, 'streamed');
    await using sender = endOfStream();
    await using bare = endOfStream();
    await using storing = endOfStream(file);
    for (const end of [sender, bare, storing]) await end.ask('ready');
    const receivers = { 'a Redis stream': bare, 'a Redis stream, hashed and stored': storing };
    for (let round = 0; round < rounds; round += 1) {
      const { id } = await this.upload();
      // A fetch is slow for so long after a write, and the upload was one.
      await sleep(transferLimits.quietMilliseconds);
      record('replica to replica', 'tideline', await costOf(replicas, this.#bytes, () => this.fetch(id)));
      await this.#evict(id);
      for (const [subject, receiver] of Object.entries(receivers)) {
        const pass = () => Promise.all([receiver.ask('receive', this.#bytes), sender.ask('send', this.#bytes)]);
        record('replica to replica', subject, await costOf([sender.processId, receiver.processId], this.#bytes, pass));
      }
      rmSync(file);
    }
  }

  /** Sends files through a server to its bucket, and back. @returns the server's memory before the first file */
  async throughBucket(rounds: number, record: Record): Promise<IdleMemory> {
    await using bucket = await startBucket();
    await using server = new Child(this.#compiled.start('bench/attachments/servers/bucket', [], bucket.environment));
    const port = await server.askNumber('port');
    const atStart = peakMegabytes([server.processId]);
    await sleep(settleMilliseconds);
    resetPeaks([server.processId]);
    const settled = peakMegabytes([server.processId]);
    const cost = (pass: () => Promise<unknown>) => costOf([server.processId], this.#bytes, pass);
    for (let round = 0; round < rounds; round += 1) {
      let path = '';
      const upload = async () => {
        path = `/attachments/${(await this.#uploadTo(port)).id}`;
      };
      const download = () => this.#client.ask('download', { port, path } satisfies Download);
      record('with a bucket', 'tideline, upload', await cost(upload));
      record('with a bucket', 'tideline, download', await cost(download));
    }
    return { atStart, settled };
  }

  /** Fetches a file from the first replica to the second. */
  async fetch(id: string): Promise<void> {
    const events = await this.#fetched(id);
    if (!events.includes('"COMPLETED"')) throw new Error(events);
  }

  /** Fetches a file to the second replica, which then deletes it, until this is disposed. */
  fetchAgainAndAgain(id: string): AsyncDisposable {
    let isOver = false;
    const fetching = (async () => {
      while (!isOver) {
        const events = await this.#fetched(id);
        if (!isOver && !events.includes('"COMPLETED"')) throw new Error(events);
        await this.#evict(id);
      }
    })();
    // It is awaited below. Until then, nobody handles its error.
    fetching.catch(() => {});
    return {
      [Symbol.asyncDispose]: async () => {
        isOver = true;
        await this.#evict(id);
        await fetching;
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client[Symbol.asyncDispose]();
  }

  #fetched(id: string): Promise<string> {
    return this.#run(1, 'subscription ($id: ID!) { attachmentFetch(id: $id) { status } }', id);
  }

  /** Deletes the bytes of the second replica, and ends a fetch. */
  async #evict(id: string): Promise<void> {
    await this.#run(1, 'mutation ($id: ID!) { evictAttachment(id: $id) { id } }', id);
  }

  async #run(replica: number, query: string, id: string): Promise<string> {
    const { port } = await this.#replica(replica);
    const accept = query.startsWith('subscription') ? 'text/event-stream' : 'application/json';
    const response = await fetch(`http://127.0.0.1:${port}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept },
      body: JSON.stringify({ query, variables: { id } }),
    });
    return await response.text();
  }

  async #replica(index: number): Promise<{ readonly processId: number; readonly port: number }> {
    const server = this.#site.servers[index];
    if (server === undefined) throw new Error(`the site has no replica ${index}`);
    return { processId: server.processId, port: await server.askNumber('port') };
  }

  /** Starts another server with an empty folder. */
  async #beside(name: string) {
    const folder = join(this.#folder, name);
    mkdirSync(folder);
    const server = new Child(this.#compiled.start(`bench/attachments/servers/${name}`, ['', folder]));
    const { processId } = server;
    const port = await server.askNumber('port');
    return { folder, processId, port, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
  }
}
