/** The folders in one order, which decides who may import whom: a folder imports only from folders before it. */

export interface Folder {
  readonly path: string;
  /** The packages and Node modules that the folder may import; undefined allows all that package.json lists. */
  readonly packages?: readonly string[];
  /** The beginnings of the paths that may import the folder; undefined allows every later folder. */
  readonly seenBy?: readonly string[];
}

const nothing: readonly string[] = [];
/** node:crypto for hashes. `timeChanceAndIo` forbids its random functions. */
const hashing: readonly string[] = ['node:crypto'];

/** For the folders inside the replica, which only the replica itself imports. Other folders use its interfaces. */
const inside = { packages: nothing, seenBy: ['replica/'] };

const deviceClient = { packages: ['graphql'], seenBy: ['clients/', 'testing/'] };

/** All folders from the bottom up. A file belongs to the folder with the longest path that its own path begins with. */
export const folders: readonly Folder[] = [
  { path: 'common/limits/', packages: nothing },
  // node:v8 for the limit of the heap, a constant of the process.
  { path: 'common/', packages: ['node:v8', '@noble/hashes'] },
  {
    path: 'clients/',
    packages: [
      'fflate',
      'graphql',
      'graphql-ws',
      'idb',
      '@tanstack/db',
      '@tanstack/react-query',
      'rxdb',
      'rxjs',
      'react',
      'y-protocols',
      'yjs',
    ],
    seenBy: ['clients/', 'testing/', 'console/'],
  },
  { path: 'common/files/', seenBy: ['replica/lmdb/', 'uploads/', 'server/', 'cli/'] },
  { path: 'common/lmdb/', seenBy: ['replica/lmdb/', 'clients/storage/file-storage.ts'] },
  { path: 'clients/migrations/file-folder.ts', seenBy: ['clients/storage/file-storage.ts'] },
  { path: 'clients/storage/value-file.ts', seenBy: ['clients/storage/file-storage.ts'] },
  { path: 'clients/storage/file-storage.ts', seenBy: ['clients/client/'] },
  { path: 'common/comparison/', packages: nothing },
  { path: 'common/http/', seenBy: ['uploads/', 'server/', 'cli/'] },
  { path: 'replica/environment/', packages: nothing },
  { path: 'replica/values/', packages: nothing },
  { path: 'replica/crdt/', packages: nothing },
  { path: 'replica/codec/', ...inside },
  { path: 'replica/query/', packages: nothing },
  {
    path: 'replica/query/structures/',
    packages: nothing,
    seenBy: ['replica/query/', 'replica/table/', 'replica/state/', 'clients/device/'],
  },
  { path: 'replica/query/text/', packages: hashing },
  { path: 'replica/query/filters/', packages: nothing },
  { path: 'replica/query/indexes/', packages: nothing },
  { path: 'replica/query/plans/', packages: nothing },
  { path: 'replica/query/pages/', packages: hashing },
  { path: 'replica/query/aggregates/', packages: nothing },
  { path: 'replica/query/live/', packages: nothing },
  { path: 'replica/query/past/', packages: nothing },
  { path: 'replica/log/', packages: hashing, seenBy: ['replica/', 'server/', 'uploads/', 'cli/site/'] },
  { path: 'replica/table/', packages: nothing, seenBy: ['replica/'] },
  { path: 'replica/gossip/', packages: nothing },
  { path: 'replica/presence/', packages: nothing },
  { path: 'replica/names/', packages: nothing },
  { path: 'replica/erasure/', packages: nothing },
  { path: 'replica/migration/', packages: nothing },
  { path: 'replica/', packages: nothing },
  { path: 'replica/hub-records/', packages: nothing },
  { path: 'replica/undo/', packages: nothing },
  { path: 'replica/history/', ...inside },
  { path: 'replica/events/', ...inside },
  { path: 'replica/sites/', packages: nothing, seenBy: ['replica/', 'definitions/', 'server/', 'cli/commands/'] },
  { path: 'replica/state/indexes/', ...inside },
  { path: 'replica/state/prefix/', ...inside },
  { path: 'replica/state/', ...inside },
  { path: 'replica/sync/', ...inside },
  { path: 'replica/sync/outbox/', ...inside },
  { path: 'replica/sync/snapshots/', ...inside },
  { path: 'replica/sync/healing/', ...inside },
  { path: 'replica/sync/start/', ...inside },
  { path: 'replica/sync/forgetting/', ...inside },
  { path: 'replica/transactions/recorded-transaction.ts', packages: nothing, seenBy: ['replica/', 'access/'] },
  { path: 'replica/transactions/', ...inside },
  { path: 'replica/readers/', ...inside },
  { path: 'replica/sites/connection/', ...inside },
  { path: 'replica/sites/hub/', ...inside },
  { path: 'replica/sites/spoke/', ...inside },
  { path: 'replica/running/', packages: nothing, seenBy: ['replica/store/'] },
  { path: 'replica/redis/scripts/', seenBy: ['replica/redis/'] },
  { path: 'replica/redis/connection/', seenBy: ['replica/redis/', 'server/', 'cli/site/'] },
  { path: 'replica/redis/', seenBy: ['replica/store/', 'server/', 'cli/site/'] },
  { path: 'replica/lmdb/', seenBy: ['replica/store/', 'server/', 'cli/site/'] },
  { path: 'replica/store/', packages: ['node:crypto'] },
  { path: 'replica/contracts/', packages: [...hashing, 'vitest'], seenBy: nothing },
  { path: 'definitions/' },
  { path: 'access/', packages: [...hashing, 'lru-cache'] },
  { path: 'access/audiences/', packages: [] },
  { path: 'access/returns/', packages: [] },
  { path: 'access/live/', packages: [] },
  { path: 'uploads/blobs/' },
  // node:zlib for its CRC-32.
  { path: 'uploads/transfer/', packages: [...hashing, 'node:stream', 'node:stream/consumers', 'node:zlib'] },
  { path: 'uploads/records/' },
  { path: 'uploads/signing/' },
  { path: 'uploads/' },
  { path: 'uploads/http/' },
  { path: 'uploads/contracts/', seenBy: nothing },
  { path: 'resolvers/constraints/', packages: hashing },
  { path: 'resolvers/', packages: ['graphql'] },
  { path: 'resolvers/typed/', packages: ['graphql'] },
  { path: 'resolvers/undo/', packages: nothing },
  { path: 'resolvers/sync/', packages: ['graphql', 'lru-cache', 'zod'] },
  {
    path: 'clients/device/',
    packages: ['graphql'],
    seenBy: ['clients/sync/', 'clients/client/', 'clients/migrations/device/'],
  },
  { path: 'clients/client/rows/scopes.ts', seenBy: ['clients/'] },
  { path: 'clients/sync/', seenBy: ['clients/sync/', 'clients/client/', 'clients/encryption/'] },
  { path: 'clients/files/', packages: ['@noble/hashes'], seenBy: ['clients/'] },
  { path: 'clients/react/', seenBy: nothing },
  { path: 'clients/client/api/', ...deviceClient },
  { path: 'clients/client/machines/', ...deviceClient },
  { path: 'clients/client/storage/', ...deviceClient },
  { path: 'clients/client/tabs/', ...deviceClient },
  { path: 'clients/client/link/', ...deviceClient },
  { path: 'clients/client/queue/', ...deviceClient },
  { path: 'clients/client/rows/', ...deviceClient },
  { path: 'clients/client/seen/', ...deviceClient },
  { path: 'clients/client/files/', ...deviceClient },
  { path: 'clients/client/lost/', ...deviceClient },
  { path: 'clients/client/moves/', ...deviceClient },
  { path: 'clients/client/passes/', ...deviceClient },
  { path: 'clients/client/users/', ...deviceClient },
  { path: 'clients/migrations/device/', ...deviceClient },
  { path: 'clients/client/auto-sync/', ...deviceClient },
  { path: 'clients/client/values/', ...deviceClient },
  { path: 'clients/client/watches/', ...deviceClient },
  { path: 'clients/client/mutations/', ...deviceClient },
  { path: 'clients/client/session/', ...deviceClient },
  { path: 'clients/client/addresses/', ...deviceClient },
  { path: 'clients/client/', ...deviceClient },
  { path: 'clients/libraries/', packages: ['graphql'], seenBy: ['clients/'] },
  { path: 'clients/encryption/', seenBy: nothing },
  { path: 'clients/apollo/', seenBy: ['clients/next/'] },
  { path: 'clients/next/', seenBy: nothing },
  { path: 'clients/urql/', seenBy: nothing },
  { path: 'clients/relay/', seenBy: nothing },
  { path: 'schema/builder/' },
  { path: 'schema/types/' },
  { path: 'schema/collections/' },
  { path: 'schema/' },
  { path: 'schema/type-defs/', seenBy: ['schema/load-schema.ts'] },
  { path: 'schema/load-schema.ts' },
  { path: 'server/operation/plans/', packages: ['graphql'], seenBy: ['server/operation/'] },
  { path: 'server/operation/' },
  { path: 'server/traffic/' },
  { path: 'server/compression/' },
  { path: 'server/subscriptions/' },
  { path: 'server/deciders/' },
  { path: 'server/execution/' },
  { path: 'server/jobs/' },
  { path: 'server/identity/' },
  { path: 'server/graphiql/' },
  { path: 'server/console/' },
  { path: 'server/websocket/' },
  { path: 'server/sites/' },
  { path: 'server/passes/' },
  { path: 'server/telemetry/tracing/' },
  { path: 'server/telemetry/' },
  { path: 'server/http/' },
  { path: 'server/page/' },
  { path: 'server/rest/' },
  { path: 'server/plugins/' },
  { path: 'server/config/' },
  { path: 'server/sinks/' },
  { path: 'server/erasure/' },
  { path: 'server/upgrades/defaults/' },
  { path: 'server/upgrades/losses/' },
  { path: 'server/upgrades/' },
  { path: 'server/inspection/' },
  { path: 'server/minimums/' },
  { path: 'server/backup/' },
  { path: 'server/' },
  { path: 'server/better-auth/', seenBy: nothing },
  { path: 'testing/', seenBy: nothing },
  { path: 'server/process/' },
  // Deployments start `dist/server/main.js`, so it stays outside server/process/.
  { path: 'server/main.ts' },
  { path: 'cli/client/' },
  { path: 'cli/formats/' },
  { path: 'cli/formats/csv/' },
  { path: 'cli/formats/workbook/' },
  { path: 'cli/import/' },
  { path: 'cli/export/' },
  { path: 'cli/infer/' },
  { path: 'cli/infer/sdl/' },
  { path: 'cli/check/' },
  { path: 'cli/access/' },
  { path: 'cli/site/' },
  { path: 'cli/production/' },
  { path: 'cli/dev/' },
  { path: 'cli/commands/' },
  { path: 'cli/' },
  { path: 'console/', seenBy: nothing },
  { path: 'scripts/' },
];

/** The only permitted circle of imports: the recursive types of a document's nodes. */
export const circle: readonly string[] = [
  'replica/crdt/document-node.ts',
  'replica/crdt/map-node.ts',
  'replica/crdt/tree.ts',
];

/**
 * Packages that only one folder and the folders inside it may import, so that a replacement concerns only that folder.
 * Custom resolvers are given the builder of Pothos, so their types know it, too.
 */
export const keptTo: Readonly<Record<string, readonly string[]>> = {
  '@opentelemetry/api': ['server/telemetry/tracing/'],
  ioredis: ['replica/redis/'],
  lmdb: ['common/lmdb/', 'replica/lmdb/', 'clients/migrations/file-folder.ts', 'clients/storage/file-storage.ts'],
  jose: ['server/identity/'],
  multer: ['uploads/'],
  '@pothos/core': ['schema/', 'definitions/extension.ts'],
};

/**
 * True for files that receive time, randomness and I/O as arguments. Adapters, and what opens them, may
 * use them directly.
 */
export const isGivenTime = (path: string): boolean =>
  /^(replica|uploads\/transfer)\//.test(path) && !/^replica\/(redis|lmdb|store)\//.test(path);

export const timeChanceAndIo =
  /\bDate\.now\b|\bnew Date\(\)|\bMath\.random\b|\bperformance\.|\bset(?:Timeout|Interval|Immediate)\(|\bprocess\.|(?<![.#\w]|async )fetch\(|\brandom(?:Bytes|UUID|Int)\(|\bgetRandomValues\(/;

export function folderOf(path: string): Folder | undefined {
  let found: Folder | undefined;
  for (const folder of folders) {
    if (path.startsWith(folder.path) && folder.path.length > (found?.path.length ?? 0)) found = folder;
  }
  return found;
}

/** @returns why the first folder may not import from the second; undefined if it may */
export function whyNot(own: Folder, other: Folder): string | undefined {
  if (own === other) return undefined;
  if (folders.indexOf(other) > folders.indexOf(own)) return `${other.path} stands after ${own.path}`;
  const { seenBy } = other;
  const isSeen = seenBy?.some((beginning) => own.path.startsWith(beginning)) ?? true;
  return isSeen ? undefined : `${other.path} is only for ${seenBy?.join(' and ')}`;
}

/** Finds circles of imports, including imports of types. @returns each circle once, as sorted paths */
export function circlesIn(imports: ReadonlyMap<string, readonly string[]>): readonly (readonly string[])[] {
  // Source: Tarjan, Depth-first search and linear graph algorithms, 1972.
  const found: (readonly string[])[] = [];
  const numbers = new Map<string, number>();
  const stack: string[] = [];
  const lowestFrom = (file: string): number => {
    const own = numbers.size;
    numbers.set(file, own);
    stack.push(file);
    let lowest = own;
    for (const other of imports.get(file) ?? []) {
      const number = numbers.get(other);
      if (number === undefined) lowest = Math.min(lowest, lowestFrom(other));
      else if (stack.includes(other)) lowest = Math.min(lowest, number);
    }
    if (lowest === own) {
      const loop = stack.splice(stack.lastIndexOf(file));
      if (loop.length > 1) found.push(loop.sort());
    }
    return lowest;
  };
  for (const file of imports.keys()) if (!numbers.has(file)) lowestFrom(file);
  return found;
}
