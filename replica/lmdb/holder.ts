/**
 * The lock on a data folder. The holder listens on a Unix socket in the folder, or on Windows on a named pipe. The
 * system closes the socket however the process ends, so a dead holder is detected at once. A record in the store names
 * the socket, and is replaced in a transaction that excludes other processes: of two processes that both find the
 * former holder dead, only one gets the folder. Each holder's socket has its own name, so no process ever removes one
 * that is in use.
 */
import { unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { FolderInUseError } from '../../common/errors.ts';
import { SocketFolder } from './socket-folder.ts';
import type { Store } from './store.ts';
import type { Table } from './table.ts';

const recordKey = Buffer.from('holder');

interface HolderRecord {
  readonly socket: string;
  readonly pid: number;
  readonly since: string;
}

export interface Hold {
  /** Releases the folder for the next process. */
  release(): Promise<void>;
}

/**
 * @param name random, for the name of this holder's socket
 * @throws {FolderInUseError} @throws {ConfigurationError}
 */
export async function holdFolder(folder: string, store: Store, meta: Table, name: string): Promise<Hold> {
  using sockets = new SocketFolder(folder);
  const own: HolderRecord = { socket: `holder-${name}.sock`, pid: process.pid, since: new Date().toISOString() };
  const ownBytes = Buffer.from(JSON.stringify(own));
  const server = await sockets.listen(own.socket);
  const removeSocket = (socket: string) => unlink(join(folder, socket)).catch(() => undefined);
  const close = async () => {
    await new Promise((closed) => server.close(closed));
    // Node removes a socket by its address, which for a long path has stopped leading there.
    await removeSocket(own.socket);
  };

  try {
    let found = store.exclusively(() => meta.get(recordKey));
    for (;;) {
      const holder = parseRecord(found);
      if (holder !== undefined && (await sockets.isListening(holder.socket))) {
        throw new FolderInUseError(folder, `process ${holder.pid} (since ${holder.since})`);
      }
      const expected = found;
      found = store.exclusively(() => {
        const current = meta.get(recordKey);
        if (!sameBytes(current, expected)) return current;
        meta.database.putSync(recordKey, ownBytes);
        return ownBytes;
      });
      if (found !== ownBytes) continue;
      if (holder !== undefined) await removeSocket(holder.socket);
      break;
    }
  } catch (error) {
    await close();
    throw error;
  }

  return {
    async release() {
      store.exclusively(() => {
        if (sameBytes(meta.get(recordKey), ownBytes)) meta.database.removeSync(recordKey);
      });
      await close();
    },
  };
}

/** An invalid record holds nothing: its writer does not listen on a socket that we know. */
function parseRecord(bytes: Buffer | undefined): HolderRecord | undefined {
  if (bytes === undefined) return undefined;
  try {
    const record: unknown = JSON.parse(bytes.toString());
    return isHolderRecord(record) ? record : undefined;
  } catch {
    return undefined;
  }
}

function isHolderRecord(value: unknown): value is HolderRecord {
  if (typeof value !== 'object' || value === null) return false;
  if (!('socket' in value && 'pid' in value && 'since' in value)) return false;
  const { socket, pid, since } = value;
  return (
    typeof socket === 'string' &&
    /^holder-[A-Za-z0-9]+\.sock$/.test(socket) &&
    typeof pid === 'number' &&
    typeof since === 'string'
  );
}

const sameBytes = (a: Buffer | undefined, b: Buffer | undefined): boolean =>
  a === undefined || b === undefined ? a === b : a.equals(b);
