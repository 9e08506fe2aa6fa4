/** The server that the console looks at: its documents, and a client that writes to them. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { importFile } from '../../cli/import/import-file.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { type ServerProcess, startServer } from '../../test/servers/tideline.ts';
import { collection, fieldsOf, idOf } from '../crdt/workload.ts';
import { writeFileOf } from '../scale/documents.ts';

interface Status {
  readonly replica: { readonly documentCount: number; readonly unindexedCount: number };
}

/** Starts the built server on a folder, and imports the documents that the folder lacks. */
export async function openSite(folder: string, documents: number): Promise<ServerProcess> {
  const definitions = join(import.meta.dirname, '../scale/collections.ts');
  const server = await startServer({ DATA_DIR: join(folder, 'data'), COLLECTIONS: definitions, ACCESS: 'open' });
  // The answer has what the query selects.
  const status = async () => ((await server.run('{ replica { documentCount unindexedCount } }')) as Status).replica;
  try {
    await removeAdded(server);
    const { documentCount } = await status();
    if (documentCount > documents) throw new Error(`${folder} has ${documentCount} documents: name another folder`);
    if (documentCount < documents) await load(server, join(folder, 'documents.ndjson'), documentCount, documents);
    while ((await status()).unindexedCount > 0) await sleep(500);
    return server;
  } catch (error) {
    await server[Symbol.asyncDispose]();
    throw error;
  }
}

async function load({ url }: ServerProcess, path: string, from: number, to: number): Promise<void> {
  await writeFileOf(path, from, to);
  const code = await importFile({
    collection,
    path,
    url: `${url}/graphql`,
    idField: undefined,
    batchDocuments: commandLimits.importDocuments,
    from: 1,
    stopped: new AbortController().signal,
    commandFrom: String,
  });
  await rm(path);
  if (code !== 0) throw new Error(`the import ended with exit code ${code}`);
}

/** The ids of the documents that `write` adds begin with it, and so sort before all others. */
const added = 'added';

/** Takes away what an earlier run has added. */
async function removeAdded(server: ServerProcess): Promise<void> {
  const prefixes = Array.from({ length: 10 }, (_, digit) => `${added}-${digit}`);
  for (const prefix of prefixes) {
    const where = `{ path: "_id", startsWith: "${prefix}" }`;
    await server.run(`mutation { removeMany(collection: "${collection}", where: ${where}) { __typename } }`);
  }
}

const upsert = `mutation ($document: JSON!) { upsert(collection: "${collection}", document: $document) { __typename } }`;
const mostUnanswered = 200;

/**
 * Each write is a transaction. Nine of ten change one of the first hundred documents, and one adds a row above them.
 * @returns the writes a second that the server has answered
 */
export async function write({ socketUrl }: ServerProcess, perSecond: number, seconds: number): Promise<number> {
  const client = createClient({ url: socketUrl, webSocketImpl: WebSocket, lazy: false });
  const begun = performance.now();
  const elapsed = () => (performance.now() - begun) / 1_000;
  let [sent, answered] = [0, 0];
  let failure: unknown;
  const sink = {
    next: ({ errors }: { readonly errors?: unknown }) => {
      failure ??= errors;
    },
    error: (error: unknown) => {
      failure ??= error;
    },
    complete: () => {
      answered += 1;
    },
  };
  while (elapsed() < seconds && failure === undefined) {
    for (; sent < elapsed() * perSecond && sent - answered < mostUnanswered; sent += 1) {
      const document =
        sent % 10 === 0
          ? { _id: `${added}-${(sent / 10) % 10}-${Date.now()}`, ...fieldsOf(sent) }
          : { _id: idOf(sent % 100), year: 1900 + (sent % 127) };
      client.subscribe({ query: upsert, variables: { document } }, sink);
    }
    await sleep(5);
  }
  const rate = answered / elapsed();
  await client.dispose();
  if (failure !== undefined) throw new Error(`a write failed: ${JSON.stringify(failure)}`);
  return rate;
}
