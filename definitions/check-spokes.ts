/** S1. Checks the option `spokes`. */
import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { isSpokeName, spokeNameInWords } from '../replica/names/spoke-names.ts';
import { isSystemCollection } from '../replica/values/collections.ts';
import { checkCondition, nameOf, reported, type Scope, suggestion } from './check-conditions.ts';
import type { Condition } from './rules.ts';
import type { SharedDefinition, SpokeDefinitions } from './spokes.ts';

const options = ['read', 'where', 'write'];
const example = '{ menu: { read: true } }';

/**
 * @param fieldsOf those of each collection without faults @param defined the names of all collections
 * @returns undefined if there are none
 */
export function checkSpokes(
  source: unknown,
  fieldsOf: Scope['others'],
  defined: readonly string[],
  faults: string[],
): SpokeDefinitions | undefined {
  if (source === undefined) return undefined;
  if (!isRecord(source)) {
    faults.push(`spokes must be an object with a scope for each kind of spoke: { shop: ${example} }`);
    return undefined;
  }
  const spokes = new Map<string, SharedDefinition[]>();
  for (const [kind, given] of Object.entries(source)) {
    const fault = (problem: string) => faults.push(`spoke ${JSON.stringify(kind)}: ${problem}`);
    if (!isSpokeName(kind)) fault(`its name must have ${spokeNameInWords}`);
    const entries = isRecord(given) ? Object.entries(given) : [];
    if (entries.length === 0) fault(`its scope must name at least one collection: ${example}`);
    const scope: SharedDefinition[] = [];
    for (const [collection, shared] of entries) {
      reported(collection, fault, () => {
        if (isSystemCollection(collection))
          throw new DefinitionError('the link decides by itself which system collections travel: leave it out');
        if (!defined.includes(collection))
          throw new DefinitionError(`the collection is not defined: ${suggestion(collection, defined)}`);
        const fields = fieldsOf.get(collection);
        if (fields) scope.push(checkShared(collection, shared, { fields, others: fieldsOf }));
      });
    }
    spokes.set(kind, scope);
  }
  return spokes.size === 0 ? undefined : spokes;
}

/** @throws {DefinitionError} */
function checkShared(collection: string, source: unknown, scope: Scope): SharedDefinition {
  const remedy = 'write { read: true }, { write: true }, or one of them with a where';
  if (!isRecord(source)) throw new DefinitionError(remedy);
  const unknown = Object.keys(source).find((name) => !options.includes(name));
  if (unknown !== undefined) throw new DefinitionError(`${unknown} is not an option: ${suggestion(unknown, options)}`);
  const { read = true, write = false } = source;
  if (read !== true)
    throw new DefinitionError('read can only be true: where chooses the documents, and the scope the collections');
  if (typeof write !== 'boolean')
    throw new DefinitionError('write must be true or false: a spoke may write all documents that it gets, or none');
  if (source.read === undefined && !write && !('where' in source)) throw new DefinitionError(remedy);
  return { collection, where: 'where' in source ? checkWhere(source.where, scope) : undefined, mayWrite: write };
}

function checkWhere(source: unknown, scope: Scope): Condition | undefined {
  if (source === true) return undefined;
  // An undefined variable must not send the whole collection.
  if (source === undefined) throw new DefinitionError('where is undefined: leave it out if you mean all documents');
  const condition = checkCondition(source, scope);
  refuseJoins(condition);
  return condition;
}

function refuseJoins(condition: Condition): void {
  if ('conditions' in condition) condition.conditions.forEach(refuseJoins);
  else if (condition.kind === 'not') refuseJoins(condition.condition);
  else if (condition.kind === 'is' || condition.kind === 'some') {
    const name = condition.kind === 'is' ? nameOf(condition.path) : condition.name;
    const byId = condition.kind === 'is' ? `compare ${name}Id, or ` : '';
    throw new DefinitionError(
      `where follows ${name} to ${condition.collection}, but a scope reads only a document's own fields: ${byId}keep the value in a field of this collection`,
    );
  }
}
