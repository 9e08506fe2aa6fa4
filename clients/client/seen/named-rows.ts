/**
 * Finds the rows that a mutation may name in its arguments. The device cannot run every resolver, so it treats each
 * string and number as a possible id.
 */
import { type DocumentNode, Kind } from 'graphql';
import { documentLimits } from '../../../common/limits/documents.ts';
import { memoized } from '../../../common/memoized.ts';
import { decodeGlobalId } from '../../../resolvers/global-ids.ts';
import type { LocalRequest } from '../../device/engine-types.ts';
import type { IdRead } from '../../device/reads.ts';
import { nodesIn } from '../../device/syntax-nodes.ts';

const literalsOf = memoized((document: DocumentNode): readonly string[] => {
  const literals: string[] = [];
  for (const node of nodesIn([document]))
    if (node.kind === Kind.STRING || node.kind === Kind.INT) literals.push(node.value);
  return literals;
});

function* textsIn(value: unknown): Iterable<string> {
  if (typeof value === 'string' || typeof value === 'number') yield String(value);
  if (typeof value !== 'object' || value === null) return;
  for (const member of Object.values(value)) yield* textsIn(member);
}

/** Any text may be a global id, or the `_id` of a row in any of the collections. */
export function* namedRows({ document, variables }: LocalRequest, collections: ReadonlySet<string>): Iterable<IdRead> {
  for (const id of new Set([...literalsOf(document), ...textsIn(variables)])) {
    const globalId = decodeGlobalId(id);
    if (globalId) yield globalId;
    if (id.length > documentLimits.idBytes) continue;
    for (const collection of collections) yield { collection, id };
  }
}
