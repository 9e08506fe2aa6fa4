/** Reads from Relay's store the value of a field that a result lacks. */
import type {
  Environment,
  NormalizationField,
  NormalizationSelection,
  OperationDescriptor,
  Variables,
} from 'relay-runtime';
import relay from 'relay-runtime';
import { valueAt } from '../libraries/data.ts';
import type { ErrorPath } from '../libraries/holes.ts';

type Parent = NormalizationSelection | OperationDescriptor['root']['node'];

/** The fields that apply to a record of this type. */
function fieldsOf(parent: Parent, type: unknown, variables: Variables): NormalizationField[] {
  const selections: readonly NormalizationSelection[] = 'selections' in parent ? parent.selections : [];
  return selections.flatMap((selection) => {
    if (selection.kind === 'ScalarField' || selection.kind === 'LinkedField') return selection as NormalizationField;
    const isSkipped = 'passingValue' in selection && Boolean(variables[selection.condition]) !== selection.passingValue;
    const isOfOtherType = 'type' in selection && !valueAt(selection, ['abstractKey']) && selection.type !== type;
    return isSkipped || isOfOtherType || selection.kind === 'ClientExtension'
      ? []
      : fieldsOf(selection, type, variables);
  });
}

const nameOf = ({ alias, name }: NormalizationField) => alias ?? name;

/** Undefined if the store lacks any part of the value. @param idOf the id of the record for an object of `data` */
export function storedValueAt(
  environment: Environment,
  { root }: OperationDescriptor,
  data: unknown,
  path: ErrorPath,
  idOf: (value: unknown, type: unknown) => unknown,
): unknown {
  const { variables } = root;
  const recordOf = (id: unknown) => environment.getStore().getSource().get(String(id));
  const storedIn = (id: unknown, field: NormalizationField) =>
    valueAt(recordOf(id), [relay.getStorageKey(field, variables)]);

  function readRecord(id: unknown, parent: NormalizationField): unknown {
    const record = id === null ? null : recordOf(id);
    if (!record) return record;
    const entries = fieldsOf(parent, record.__typename, variables).map((field) => [
      nameOf(field),
      readField(id, field),
    ]);
    return entries.some(([, value]) => value === undefined) ? undefined : Object.fromEntries(entries);
  }

  function readField(id: unknown, field: NormalizationField): unknown {
    const stored = storedIn(id, field);
    if (field.kind === 'ScalarField' || !stored) return stored;
    const ids = valueAt(stored, [relay.REFS_KEY]);
    if (!Array.isArray(ids)) return readRecord(valueAt(stored, [relay.REF_KEY]), field);
    const items = ids.map((id) => readRecord(id, field));
    return items.includes(undefined) ? undefined : items;
  }

  let id: unknown = root.dataID;
  let type: unknown;
  let parent: Parent = root.node;
  for (const [at, step] of path.entries()) {
    if (typeof step === 'string') {
      const field: NormalizationField | undefined = fieldsOf(parent, type, variables).find(
        (field) => nameOf(field) === step,
      );
      if (field === undefined) return undefined;
      // A stored null may itself stand for a missing value.
      if (at === path.length - 1) return readField(id, field) ?? undefined;
      id = valueAt(storedIn(id, field), [relay.REF_KEY]);
      parent = field;
    }
    const value = valueAt(data, path.slice(0, at + 1));
    type = valueAt(parent, ['concreteType']) ?? valueAt(value, ['__typename']);
    if (!Array.isArray(value)) id = idOf(value, type) ?? id;
  }
  return undefined;
}
