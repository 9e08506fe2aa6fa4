/** Tables of who may do what, in YAML. docs/guide/access.md describes the format. */

import { isMap, isNode, isPair, isScalar, LineCounter, parseDocument } from 'yaml';
import * as z from 'zod';
import { anonymous, type Principal } from '../../access/principal.ts';
import { DefinitionError, TidelineError } from '../../common/errors.ts';
import { suggestion } from '../../definitions/check-conditions.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { namedMutations } from '../../definitions/named-mutations.ts';
import { storedKeypath, withStoredKeys } from '../../definitions/renames.ts';
import { fieldBelow, rootOf } from '../../definitions/values.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import { objectFromJson, valueFromJson } from '../../replica/values/json.ts';
import { formatKeypath, parseKeypath } from '../../replica/values/keypath.ts';
import { maximumUint64, minimumInt64, type Value, type ValueObject } from '../../replica/values/value.ts';
import { memberOperations, takesChange } from '../../resolvers/member-operations.ts';
import { shownEncoding } from '../formats/decoding.ts';
import { type Action, SampleDocuments, type Trial, verdictOn } from './access-trial.ts';

/** A line of the table that the rules contradict, or that is malformed. */
export interface Fault {
  readonly line: number;
  readonly problem: string;
}

export interface Outcome {
  /** The number of entries of `may` and `may not`. */
  readonly expectations: number;
  readonly faults: readonly Fault[];
}

const object = z.record(z.string(), z.unknown());
const documentName = { collection: z.string(), id: z.string() };

const actionType = z.discriminatedUnion(
  'kind',
  [
    z.object({ kind: z.literal('read'), ...documentName, details: z.array(z.string()).optional() }),
    z.object({ kind: z.literal('create'), ...documentName, details: object }),
    z.object({
      kind: z.literal('update'),
      ...documentName,
      details: z.strictObject({
        set: object.default({}),
        increment: z.record(z.string(), z.number()).default({}),
        remove: z.array(z.string()).default([]),
        add: object.default({}),
        discard: object.default({}),
      }),
    }),
    z.object({ kind: z.literal('remove'), ...documentName, details: z.undefined('remove takes no details') }),
  ],
  'begin with read, create, update or remove',
);

/** `read cars/beetle`, or with details: `{ 'update cars/beetle': { set: … } }`. */
const lineType = z
  .union([z.string(), object])
  .transform((source, context): unknown => {
    const entries = typeof source === 'string' ? [[source, undefined] as const] : Object.entries(source);
    const [[text, details] = ['', undefined]] = entries;
    const [, kind, collection, id] = /^(\w+) ([^/]+)\/(.+)$/.exec(text) ?? [];
    if (id !== undefined && entries.length === 1) return { kind, collection, id, details };
    context.addIssue('write an action and a document, such as read cars/beetle');
    return z.NEVER;
  })
  .pipe(actionType);

type Line = z.output<typeof lineType>;

const tableType = z.strictObject({
  documents: z.record(z.string(), z.record(z.string(), object)).default({}),
  tests: z.array(
    z.strictObject({
      as: z.union(
        [z.string(), z.looseObject({ sub: z.string(), roles: z.array(z.string()).default([]) })],
        'write nobody, a subject, or claims such as { sub: ann, roles: [editor] }',
      ),
      through: z.string('write the name of one mutation').optional(),
      may: z.array(lineType).default([]),
      'may not': z.array(lineType).default([]),
    }),
  ),
});

type Place = readonly PropertyKey[];

/** The text of a table's file. Windows PowerShell saves UTF-16, with a byte order mark. */
export const tableText = (bytes: Buffer): string => new TextDecoder(shownEncoding(bytes)).decode(bytes);

export function checkTable(text: string, definitions: Definitions): Outcome {
  const lines = new LineCounter();
  // YAML ends lines with a lone CR, too, but its parser does not.
  const withLineFeeds = text.replace(/\r\n?/g, '\n');
  const yaml = parseDocument(withLineFeeds, {
    lineCounter: lines,
    prettyErrors: false,
    intAsBigInt: true,
  });
  const lineAt = (offset: number) => lines.linePos(offset).line;
  /** The line of a place in the table, or of the nearest part above it that exists. */
  const lineOf = (place: Place): number => {
    const [last, above] = [place.at(-1), place.slice(0, -1)];
    if (last === undefined) return 1;
    const parent = yaml.getIn(above, true);
    const pair = isMap(parent) && parent.items.find(({ key }) => isScalar(key) && String(key.value) === last);
    const node = isPair(pair) ? pair.key : yaml.getIn(place, true);
    return isNode(node) && node.range ? lineAt(node.range[0]) : lineOf(above);
  };

  if (yaml.errors.length > 0) {
    const faults = yaml.errors.map(({ pos: [offset], message }) => ({ line: lineAt(offset), problem: message }));
    const blank = /^ *\t|\u00a0/m.exec(withLineFeeds);
    const problem = 'YAML takes neither a tab nor a no-break space for a space: write plain spaces';
    return { expectations: 0, faults: blank ? [{ line: lineAt(blank.index), problem }, ...faults] : faults };
  }
  const source: unknown = yaml.toJS({ reviver: (_, value) => (typeof value === 'bigint' ? exactly(value) : value) });
  if (source === null) {
    const problem = 'the table is empty: list its documents and tests, as docs/guide/access.md shows';
    return { expectations: 0, faults: [{ line: 1, problem }] };
  }
  const { data: table, error } = tableType.safeParse(source);
  if (error) {
    const faults = error.issues.map((issue) => {
      const unknown = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
      return { line: lineOf([...issue.path, ...unknown]), problem: issue.message };
    });
    return { expectations: 0, faults };
  }

  const faults: Fault[] = [];
  /** Reports an error that the work throws as a fault of the line. */
  const at = (place: Place, work: () => void): void => {
    try {
      work();
    } catch (error) {
      if (!(error instanceof TidelineError)) throw error;
      faults.push({ line: lineOf(place), problem: error.message });
    }
  };
  const documents = new SampleDocuments();
  for (const [collection, samples] of Object.entries(table.documents)) {
    for (const [id, fields] of Object.entries(samples)) {
      at(['documents', collection, id], () => {
        const checked = fieldsOf(fields, collection, definitions);
        documents.add(collection, id, checked, (path) => definitions.isCounter(collection, path));
      });
    }
  }
  let expectations = 0;
  for (const [index, test] of table.tests.entries()) {
    const { through: mutation } = test;
    if (mutation !== undefined) at(['tests', index, 'through'], () => checkNamed(mutation, definitions));
    for (const expected of ['may', 'may not'] as const) {
      for (const [each, line] of test[expected].entries()) {
        expectations += 1;
        at(['tests', index, expected, each], () => {
          const principal = principalOf(test.as);
          for (const action of actionsOf(line, definitions, documents)) {
            const { collection, id } = line;
            checkTrial({ principal, collection, id, action, mutation }, expected === 'may', definitions, documents);
          }
        });
      }
    }
  }
  return { expectations, faults };
}

/** A misspelt name would make each `may not` hold. @throws {DefinitionError} */
function checkNamed(mutation: string, { collections }: Definitions): void {
  const names = [...namedMutations(collections)];
  if (names.includes(mutation)) return;
  const remedy = names.length === 0 ? 'leave out through' : suggestion(mutation, names);
  throw new DefinitionError(`no rule names the mutation ${mutation}: ${remedy}`);
}

/** An integer as a token has it: with all its digits, and as text if they take more than 64 bits. */
function exactly(integer: bigint): Value {
  if (integer < minimumInt64 || integer > maximumUint64) return String(integer);
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}

/** `nobody` has no token. Another text is a subject, and an object has the claims, with the roles in `roles`. */
function principalOf(as: z.output<typeof tableType>['tests'][number]['as']): Principal {
  if (as === 'nobody') return anonymous;
  const { sub: subject, roles, ...claims } = typeof as === 'string' ? { sub: as, roles: [] } : as;
  return { ...anonymous, subject, roles, claims: objectFromJson({ ...claims, sub: subject, roles }, 'as') };
}

/**
 * Fields must be defined if their collection is, and a collection without rules must be defined: a misspelt name would
 * make a test meaningless.
 */
function fieldsOf(source: unknown, collection: string, definitions: Definitions): ValueObject {
  const { collections, otherRules } = definitions;
  const definition = definitions.get(collection);
  if (definition === undefined && Object.values(otherRules).flat().length === 0) {
    const names = collections.map(({ name }) => name);
    throw new DefinitionError(`${collection} has neither a definition nor rules: ${suggestion(collection, names)}`);
  }
  const fields = objectFromJson(withStoredKeys(rootOf(definition), { after: source }, collection).after, collection);
  const known = Object.keys(definition?.fields ?? fields);
  for (const name of Object.keys(fields)) {
    if (!known.includes(name)) {
      throw new DefinitionError(`${name} is not a field of ${collection}: ${suggestion(name, known)}`);
    }
  }
  return definitions.checkDocument(collection, fields, collection);
}

/** Each field in `read` counts as a separate action. */
function actionsOf(line: Line, definitions: Definitions, documents: SampleDocuments): readonly Action[] {
  const { kind, collection, id } = line;
  const document = documents.get(collection, id);
  if (kind === 'create') {
    if (document === undefined) return [{ kind, fields: fieldsOf(line.details, collection, definitions) }];
    throw new DefinitionError(`${collection}/${id} is among the documents of the table: choose another id`);
  }
  if (document === undefined) {
    throw new DefinitionError(`${collection}/${id} is not among the documents of the table: add it`);
  }
  if (kind === 'remove') return [{ kind }];
  if (kind === 'update') return [{ kind, operations: operationsOf(line.details, collection, definitions) }];
  if (line.details === undefined) return [{ kind, field: undefined }];
  return line.details.map((name) => {
    const field = storedKeypath(rootOf(definitions.get(collection)), parseKeypath(name, 'read'));
    if (valueAt(document.state, field) !== undefined) return { kind, field };
    throw new DefinitionError(`${collection}/${id} has no ${formatKeypath(field)} in this table: add one`);
  });
}

/** `{ set: { color: red }, increment: { visits: 1 }, remove: [photo], add: { tags: [old] } }` */
function operationsOf(
  { set, increment, remove, ...members }: Extract<Line, { readonly kind: 'update' }>['details'],
  collection: string,
  definitions: Definitions,
): readonly UpdateOperation[] {
  const root = rootOf(definitions.get(collection));
  const pathOf = (name: string) => {
    const path = storedKeypath(root, parseKeypath(name, 'update'));
    if (definitions.get(collection) === undefined || definitions.isDefined(collection, path)) return path;
    throw new DefinitionError(`${name} is not a field of ${collection}`);
  };
  const operations: readonly UpdateOperation[] = [
    ...Object.entries(set).map(([name, json]) => {
      const path = pathOf(name);
      const { after } = withStoredKeys(fieldBelow(root, path), { after: json }, name);
      return { kind: 'set', path, value: valueFromJson(after, name), as: undefined } as const;
    }),
    ...Object.entries(increment).map(([name, by]) => ({ kind: 'increment', path: pathOf(name), by }) as const),
    ...remove.map((name) => ({ kind: 'remove', path: pathOf(name) }) as const),
  ];
  const ofMembers = (['add', 'discard'] as const).flatMap((change) =>
    Object.entries(members[change]).flatMap(([name, given]) => {
      const path = pathOf(name);
      const field = fieldBelow(root, path);
      // A table names documents by their `_id` alone.
      if (takesChange(change, field))
        return memberOperations(change, { path, field }, given, `${change} ${name}`, () => true);
      throw new DefinitionError(`${name} has no members to ${change}: use set`);
    }),
  );
  if (operations.length + ofMembers.length === 0)
    throw new DefinitionError('update needs set, increment, remove, add or discard');
  const checked = operations.map((operation) =>
    definitions.checkUpdate(collection, operation, `${operation.kind} ${formatKeypath(operation.path)}`),
  );
  return [...checked, ...ofMembers];
}

/** @throws {DefinitionError} the rules contradict the table */
function checkTrial(trial: Trial, isExpected: boolean, definitions: Definitions, documents: SampleDocuments): void {
  const { isAllowed, reason } = verdictOn(trial, definitions, documents);
  if (isAllowed === isExpected) return;
  const { principal, collection, id, action, mutation } = trial;
  const way = mutation === undefined || action.kind === 'read' ? '' : ` through ${mutation}`;
  const field = action.kind === 'read' && action.field ? ` (${formatKeypath(action.field)})` : '';
  const asked = `${principal.subject ?? 'nobody'} may${isExpected ? '' : ' not'} ${action.kind} ${collection}/${id}${field}`;
  throw new DefinitionError(`${asked}${way}: ${reason}`);
}
