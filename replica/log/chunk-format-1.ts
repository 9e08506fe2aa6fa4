/**
 * A site of format 1 has no ranges in its snapshots: it assigns documents to chunks by a hash modulo the number of
 * chunks. The hash is FNV-1a (32 bits) over the UTF-16 code units of the collection, a zero, and the id. Each unit
 * counts as two bytes, the lower one first.
 * Source: Fowler, Noll, Vo, http://www.isthe.com/chongo/tech/comp/fnv/
 */

const fnvBasis = 0x811c9dc5;
const fnvPrime = 0x01000193;

/** The index of the chunk to which a document belongs. */
export function chunkInFormat1(collection: string, id: string, chunks: number): number {
  const text = `${collection}\0${id}`;
  let hash = fnvBasis;
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    hash = Math.imul(hash ^ (unit & 255), fnvPrime);
    hash = Math.imul(hash ^ (unit >> 8), fnvPrime);
  }
  return (hash >>> 0) % chunks;
}
