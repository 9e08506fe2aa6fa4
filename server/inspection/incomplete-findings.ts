/** D12. Tells the operator of the documents that typed reads leave out. */
import { limits } from '../../common/limits.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { completeFilter } from '../../definitions/non-null.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { counted, fault } from './findings.ts';

export function incompleteFindings(replica: Replica, { collections, api }: Definitions): readonly Finding[] {
  if (!api.nonNull || !replica.status.ready) return [];
  using view = replica.read();
  return collections.flatMap((definition) => {
    const complete = completeFilter(definition);
    const index = complete && view.index(definition.name, complete.index);
    if (index === undefined || index.length === 0) return [];
    const ids = Array.from(index.ids(0, Math.min(index.length, limits.inspection.incompleteIds)), (id) =>
      JSON.stringify(id),
    );
    const problem = `Typed reads leave out ${counted(index.length, 'document')} of ${definition.name} without a required value`;
    return [
      fault(`${problem}: complete or remove ${ids.join(', ')}${index.length > ids.length ? ' and the others' : ''}`),
    ];
  });
}
