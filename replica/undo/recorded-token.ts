/**
 * A backdated write lists only the entries that it drops, so its version would not tell an undo whether its client had
 * seen an entry that was gone by then. The write therefore records its token's position among its `observed` numbers,
 * which each version keeps. No origin has a colon, so that number covers nothing.
 */
import type { Numbers } from '../crdt/delta.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Origin, Placed, Writer } from '../crdt/version.ts';
import type { Token } from '../names/causality-token.ts';
import { hashedId } from '../names/event-id.ts';
import { replicaNameAt, spokeOf } from '../names/spoke-names.ts';
import { digitsOfLog, markOf } from './restored-stamps.ts';

const originDigits = 12;

/**
 * At a spoke, the key begins like its origins. The hub would take any other key for an origin whose writes it has lost.
 */
function keyOf(writer: Origin, digits: string): string {
  const spoke = spokeOf(writer);
  const key = `token:${digits}`;
  return spoke === undefined ? key : replicaNameAt(spoke, key);
}

const digitsOfOrigin = (origin: Origin): string => hashedId(origin).slice(0, originDigits);

export const recordOfHead = (writer: Origin, { log, position }: Placed): Numbers =>
  new Map([[keyOf(writer, digitsOfLog(log)), position]]);

/**
 * The numbers that record a token. They include its position at the hub, and the transactions that it shows beyond its
 * positions.
 */
export function recordOfToken(writer: Origin, token: Token): Numbers {
  const record = new Map<string, number>();
  for (const { log, position, journaled } of token.spoke ? [token, token.spoke.atHub] : [token]) {
    record.set(keyOf(writer, digitsOfLog(log)), position);
    for (const [origin, number] of journaled) {
      const key = keyOf(writer, digitsOfOrigin(origin));
      record.set(key, Math.max(number, record.get(key) ?? 0));
    }
  }
  return record;
}

/** Whether the token shows an entry, or its original. Undefined if the write has recorded no token of that log. */
export function isShownByToken(writer: Writer, stamp: Stamp): boolean | undefined {
  const reaches = (digits: string, number: number) =>
    writer.covers({ origin: keyOf(writer.origin, digits), number, log: undefined, position: 0 });
  if (stamp.number > 0 && reaches(digitsOfOrigin(stamp.origin), stamp.number)) return true;
  const { log, position } = markOf(stamp);
  return reaches(log, 1) ? reaches(log, position) : undefined;
}
