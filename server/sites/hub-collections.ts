/** S60. What the replica of a hub must know about the collections that its spokes have. */
import type { Definitions } from '../../definitions/definitions.ts';
import type { Condition } from '../../definitions/rules.ts';
import type { SharedDefinition } from '../../definitions/spokes.ts';
import { withoutForm } from '../../replica/query/filters/fields.ts';
import { withoutMembers } from '../../replica/query/members.ts';
import type { HubCollections } from '../../replica/sites.ts';
import { isWithin, type Path } from '../../replica/values/keypath.ts';
import { serverWritesSince } from '../../resolvers/undo/server-writes.ts';

export function hubCollectionsOf(definitions: Definitions): HubCollections {
  const shared = [...(definitions.spokes?.values() ?? [])].flat();
  const written = shared.filter(({ mayWrite }) => mayWrite);
  const names = written.map(({ collection }) => collection);
  return {
    testedPaths: pathsTestedBy(written.filter(({ where }) => where)),
    sharedPaths: pathsTestedBy(shared),
    withDependents: new Set(names.filter((name) => definitions.get(name)?.dependents?.length)),
    serverWritesSince: (version) => serverWritesSince(version, definitions),
  };
}

function pathsTestedBy(scopes: readonly SharedDefinition[]): ReadonlyMap<string, readonly Path[]> {
  const paths = new Map<string, readonly Path[]>();
  for (const { collection, where } of scopes)
    paths.set(collection, outermost([...(paths.get(collection) ?? []), ...(where ? storedPaths(where) : [])]));
  return paths;
}

/** A keypath with a claim stands for the whole map, as each spoke tests another key. */
function storedPaths(condition: Condition): readonly Path[] {
  if ('conditions' in condition) return condition.conditions.flatMap(storedPaths);
  if ('condition' in condition) return storedPaths(condition.condition);
  const path: string[] = [];
  for (const key of condition.path) {
    if (typeof key !== 'string') break;
    path.push(key);
  }
  return [withoutMembers(withoutForm(path))];
}

const outermost = (paths: readonly Path[]): readonly Path[] =>
  paths
    .toSorted((a, b) => a.length - b.length)
    .filter((path, index, sorted) => !sorted.slice(0, index).some((outer) => isWithin(path, outer)));
