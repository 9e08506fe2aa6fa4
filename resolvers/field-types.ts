/** `Document.fieldTypes`: how values merge, where their JSON does not tell. */
import { documentLimits } from '../common/limits/documents.ts';
import type { MapNode } from '../replica/crdt/map-node.ts';
import { sizeOfDocument } from '../replica/crdt/memory.ts';
import { shownType } from '../replica/crdt/node.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Json } from '../replica/values/json.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { isValueObject } from '../replica/values/value.ts';
import type { Context } from './context.ts';

export function fieldTypes({ state }: StoredDocument, _: unknown, { memory }: Pick<Context, 'memory'>): Json {
  // No value is copied, so an oversized document counts as one of the largest size.
  memory.retain(Math.min(sizeOfDocument(state).memoryBytes, documentLimits.documentMemoryBytes));
  const types: Json[] = [];
  const visit = (map: MapNode | undefined, above: Path): void =>
    map?.forEach(
      (key, node) => {
        const [type, path] = [shownType(node), [...above, key]];
        if (type === 'MAP') visit(node.map, path);
        const isWhole = type === 'REGISTER' && isValueObject(node.registers[0]?.value ?? null);
        if (type !== 'COUNTER' && !isWhole) return;
        const keypath = formatKeypath(path);
        // Keypaths repeat the keys above them, so they may be much longer than the document.
        memory.retain(keypath.length);
        types.push({ path: keypath, type });
      },
      () => {},
    );
  visit(state.root.map, []);
  return types;
}
