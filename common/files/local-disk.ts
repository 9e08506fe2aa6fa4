/** A network file system does not keep mapped files consistent, and the folder's lock cannot see another machine. */
import { statfs } from 'node:fs/promises';
import { ConfigurationError } from '../errors.ts';

/** By the numbers of statfs(2) on Linux. */
const networkFileSystems: ReadonlyMap<number, string> = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xff534d42, 'SMB'],
  [0xfe534d42, 'SMB'],
  [0x00c36400, 'CephFS'],
  [0x0bd00bd0, 'Lustre'],
  [0x5346414f, 'AFS'],
]);

/** A folder that does not exist passes. @throws {ConfigurationError} the folder is known to be remote */
export async function checkLocalDisk(folder: string): Promise<void> {
  const { type } = await statfs(folder).catch(() => ({ type: 0 }));
  const isShare = /^\\\\(?![?.]\\)/.test(folder);
  const kind = isShare ? 'a share of Windows' : networkFileSystems.get(type >>> 0);
  if (kind === undefined) return;
  throw new ConfigurationError([
    (name) =>
      `${name('DATA_DIR')}: ${folder} is on a network file system (${kind}), which can damage the store: move the folder to a local disk or a block volume`,
  ]);
}
