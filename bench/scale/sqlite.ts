/** SQLite with the same documents as JSON and the same indexes, behind a plain HTTP server. It answers the questions of measure.ts. */
import { createReadStream } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import Database from 'better-sqlite3';
import { commandLimits } from '../../common/limits/commands.ts';
import { heapBytes } from '../heap.ts';
import { answerQuestions, cpuMicroseconds } from '../site/child.ts';
import { listen } from '../site/servers/serve.ts';

const [folder = ''] = process.argv.slice(2);
const begun = performance.now();
const database = new Database(join(folder, 'sqlite.db'));
// An answered write is on the disk, as with Tideline.
database.pragma('journal_mode = WAL');
database.pragma('synchronous = FULL');
database.exec(`
  CREATE TABLE IF NOT EXISTS documents (id TEXT PRIMARY KEY, json TEXT NOT NULL) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS prices ON documents (json ->> '$.price', id);
  CREATE INDEX IF NOT EXISTS mileages ON documents (json ->> '$.mileage', id);
`);
const one = database.prepare<[string], { readonly json: string }>('SELECT json FROM documents WHERE id = ?');
const page = database.prepare<[number, number], { readonly json: string }>(
  "SELECT json FROM documents WHERE json ->> '$.price' >= ? ORDER BY json ->> '$.price', id LIMIT ?",
);
const put = database.prepare<[string, string]>('INSERT OR REPLACE INTO documents VALUES (?, ?)');
const putAll = database.transaction((lines: readonly string[]) => {
  for (const line of lines) put.run(JSON.parse(line)._id, line);
});
const server = createServer(async (request, response) => {
  const { variables } = JSON.parse(await text(request));
  const nodes = page.all(variables.price, variables.first).map(({ json }) => ({ value: JSON.parse(json) }));
  const body = JSON.stringify({ data: { documents: { nodes } } });
  response.writeHead(200, { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }).end(body);
});
const port = await listen(server);
const startSeconds = (performance.now() - begun) / 1_000;

answerQuestions({
  port: () => port,
  cpu: cpuMicroseconds,
  start: () => startSeconds,
  heap: heapBytes,
  /** @returns the seconds in which documents are read one by one */
  read: (ids) => {
    if (!Array.isArray(ids)) return Number.NaN;
    const begun = performance.now();
    for (const id of ids) JSON.parse(one.get(String(id))?.json ?? '');
    return (performance.now() - begun) / 1_000;
  },
  import: async (path) => {
    let lines: string[] = [];
    for await (const line of createInterface({ input: createReadStream(String(path)) })) {
      lines.push(line);
      if (lines.length < commandLimits.importDocuments) continue;
      putAll(lines);
      lines = [];
    }
    putAll(lines);
  },
  close: () => {
    database.close();
  },
});
