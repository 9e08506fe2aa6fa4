/** S31. A spoke decides unique values without its hub. The hub tests them when they arrive. */
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { namesOf, uniqueKeysOf } from '../../definitions/unique-keys.ts';
import type { LoggedChange, Replica } from '../../replica/replica.ts';
import { spokeOf } from '../../replica/sites/names.ts';
import { overlaps } from '../../replica/values/keypath.ts';
import { KeyIndex, shapeFor } from '../../resolvers/constraints/key-index.ts';
import { heldValues } from '../../resolvers/constraints/key-values.ts';

type Scope = readonly { readonly collection: string; readonly mayWrite: boolean }[];

const writtenKeys = ({ collections }: Definitions, scope: Scope) =>
  collections
    .flatMap(uniqueKeysOf)
    .filter((key) => scope.some((one) => one.mayWrite && one.collection === key.collection));

/**
 * Names the documents to which two sites gave the same values.
 * It watches until the replica closes. While an index is being built, it leaves them to the search at the start.
 */
export function watchDuplicates(replica: Replica, definitions: Definitions, logger: Logger): void {
  const keys = writtenKeys(definitions, [...(definitions.spokes?.values() ?? [])].flat());
  if (keys.length === 0) return;
  const check = (origin: string, { collection, id, document, operations }: LoggedChange) => {
    for (const key of keys) {
      const isWritten = () => operations.some(({ path }) => key.fields.some((field) => overlaps(field.path, path)));
      const values = key.collection === collection && isWritten() ? heldValues(key.fields, document) : undefined;
      if (values === undefined) continue;
      using view = replica.read();
      const shape = shapeFor(view, key);
      const entries = view.index(collection, shape.path);
      const [one, another] = entries ? new KeyIndex(shape, entries).idsWith(values) : [];
      if (one === undefined || another === undefined) continue;
      const rival = one === id ? another : one;
      const spoke = spokeOf(origin) ?? spokeOf(view.get(collection, rival)?.state.lastWriter.origin ?? '');
      if (spoke === undefined) continue;
      const fields = namesOf(key);
      logger.warn(
        { spoke, collection, fields, ids: [rival, id] },
        `${fields.join(' and ')} of ${collection} must be unique, but two sites gave the same value: change one, and create such documents at one site`,
      );
    }
  };
  replica.transactions(undefined, {
    next({ replica: origin, changes }) {
      for (const change of changes) check(origin, change);
    },
    ended() {},
  });
}
