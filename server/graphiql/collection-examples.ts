/** The usual operations of one collection, for the console's page API and for GraphiQL's first tabs. */
import { type GraphQLSchema, parse, print } from 'graphql';
import { invariant } from '../../common/invariant.ts';
import { testsOf } from '../../definitions/comparisons.ts';
import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { capitalised, idField, singularField } from '../../definitions/names.ts';
import { serverFieldsOf } from '../../definitions/server-fields.ts';
import { fitsField, hasItems } from '../../definitions/values.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { jsonFromValue } from '../../replica/values/json.ts';
import { formatKeypath } from '../../replica/values/keypath.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import type { OperationExample } from '../../resolvers/inspection.ts';
import { appSchema, hidesGeneratedApi, namesOf } from '../../schema/app-schema.ts';
import {
  EnumValue,
  type Input,
  isShort,
  isWritten,
  sampleDocument,
  typedInput,
  valuesFor,
} from './sample-documents.ts';

type Inputs = Readonly<Record<string, Input>>;

/** An operation with one root field. */
export interface Call {
  readonly kind: 'query' | 'mutation' | 'subscription';
  readonly field: string;
  readonly args: Inputs;
  readonly selection: string;
}

type Calls = Readonly<Record<keyof typeof titles, Call>> & {
  /** The required fields for which `create` has only a placeholder. */
  readonly unknown: readonly string[];
};

const titles = {
  list: 'List with a filter and an order',
  get: 'One by its id',
  watch: 'Live list',
  create: 'Create',
  update: 'Update',
  remove: 'Remove',
} as const;

/** The writes share a document of their own, so that nobody changes real data by trying them. */
const ownId = 'example';

/** More would not fit into the editor. */
const shownFields = 8;

export interface Subject {
  readonly schema: GraphQLSchema;
  readonly collection: string;
  readonly definition: CollectionDefinition | undefined;
  /** Given if the examples may have stored ids and values: only the admin may see those. */
  readonly reader?: DocumentReader;
}

/** With variables, in an order in which they run. */
export function examplesOf(subject: Subject): readonly OperationExample[] {
  const { schema, definition } = subject;
  const calls = callsOf(subject);
  const isTyped = definition !== undefined && definition.api !== false;
  const isHidden = !isTyped && (definition !== undefined || appSchema(schema) !== schema);
  const isForAdmin = isHidden || hidesGeneratedApi(schema);
  return (['list', 'get', 'watch', 'create', 'update', 'remove'] as const).map((verb) => {
    const noun = verb === 'list' || verb === 'watch' ? (definition?.plural ?? 'documents') : definition?.type;
    const query = withVariables(schema, capitalised(verb) + capitalised(noun ?? 'document'), calls[verb], isTyped);
    const notes = verb === 'create' ? notesOn(definition, calls.unknown) : [];
    return { title: titles[verb], query, variables: JSON.stringify(calls[verb].args), notes, isForAdmin };
  });
}

function notesOn(definition: CollectionDefinition | undefined, unknown: readonly string[]): readonly string[] {
  const claimed = definition ? serverFieldsOf(definition).filter(({ source }) => source.kind === 'claim') : [];
  return [
    ...unknown.map((name) => `Replace FILL_IN with a value for ${name}.`),
    ...claimed.map(({ path }) => `Send a user's token: ${formatKeypath(path)} takes one of its claims.`),
    ...(definition?.unique ?? []).map(
      (key) => `No other document may have this ${key.map(formatKeypath).join(' and ')}.`,
    ),
  ];
}

function withVariables(schema: GraphQLSchema, name: string, call: Call, isTyped: boolean): string {
  const { kind, field, args, selection } = call;
  const root = {
    query: schema.getQueryType(),
    mutation: schema.getMutationType(),
    subscription: schema.getSubscriptionType(),
  }[kind];
  // A definition may have taken the name of a generic field.
  const own = isTyped ? field : namesOf(schema).builtIn(field, kind);
  const declared = Object.keys(args).map((argument) => {
    const type = root?.getFields()[own]?.args.find((one) => one.name === argument)?.type;
    invariant(type !== undefined, 'examples use the arguments of generated fields');
    return `$${argument}: ${type}`;
  });
  const passed = Object.keys(args).map((argument) => `${argument}: $${argument}`);
  return print(parse(`${kind} ${name}(${declared.join()}) { ${own}(${passed.join()}) { ${selection} } }`));
}

export function callsOf({ schema, collection, definition, reader }: Subject): Calls {
  const firstIn = (name: string) => {
    for (const document of reader?.all(name) ?? []) return document;
    return undefined;
  };
  const first = firstIn(collection);
  const stored = (first && documentValue(first.state)) ?? {};
  const isTyped = definition !== undefined && definition.api !== false;
  const sampling = { isTyped, idIn: (name: string) => firstIn(name)?.id, unknown: [] };
  const fields = definition?.fields ?? textFieldIn(stored);
  const document = { _id: ownId, ...sampleDocument(fields, stored, sampling) };
  const parts = { id: first?.id ?? ownId, document, fields, ...choicesIn(fields, stored) };
  return { ...(isTyped ? typed(schema, definition, parts) : generic(collection, parts)), unknown: sampling.unknown };
}

/** Stands for the definition of a collection that has none. */
function textFieldIn(stored: ValueObject): FieldDefinitions {
  const key = Object.keys(stored).find((one) => one !== '_id' && typeof stored[one] === 'string') ?? 'text';
  return { [key]: { kind: 'string' } };
}

/** The fields by which the examples filter, sort and update. Each is undefined if no field suits. */
function choicesIn(fields: FieldDefinitions, stored: ValueObject) {
  const open = Object.entries(fields)
    .filter(([, { read, deprecated }]) => read === undefined && deprecated === undefined)
    .map(([key, field]) => ({ key, name: field.renamed ?? key, field, values: valuesFor(field, stored[key]) }));
  const compared = open.flatMap((one) => {
    const [own, { field, values }] = [stored[one.key], one];
    const value = isShort(own) && fitsField(field, own) ? own : values[0];
    return value !== undefined && testsOf(field)?.includes('eq') ? { ...one, value } : [];
  });
  const changed = open.flatMap((one) => {
    const value = one.values.find((each) => each !== one.values[0]) ?? one.values[0];
    return value !== undefined && isWritten(one.field) && !one.field.write ? { ...one, value } : [];
  });
  return {
    filtered: compared.find(({ field }) => field.kind === 'enumeration') ?? compared[0],
    sorted: compared.find(({ field }) => field.kind !== 'string' && testsOf(field)?.includes('gt')),
    changed: changed.find(({ field }) => !('unique' in field && field.unique)) ?? changed[0],
    counted: open.find(({ field }) => field.kind === 'counter' && !field.write),
  };
}

interface Parts extends ReturnType<typeof choicesIn> {
  readonly id: string;
  readonly document: Inputs;
  readonly fields: FieldDefinitions;
}

const call = (kind: Call['kind'], field: string, args: Inputs, selection: string): Call => ({
  kind,
  field,
  args,
  selection,
});

function typed(schema: GraphQLSchema, { name, plural, type }: CollectionDefinition, parts: Parts) {
  const { id, document, fields, filtered, sorted, changed, counted } = parts;
  const names = namesOf(schema);
  const singular = singularField(type);
  const selected = selectionOf(fields).map((one) => one.replace(/^\w+/, (field) => names.generated(field, type)));
  const shown = ['_id', ...selected].join(' ');
  const where = filtered
    ? { [filtered.name]: { eq: typedInput(filtered.field, filtered.value) } }
    : { _id: { eq: id } };
  const orderBy = [{ [sorted?.name ?? '_id']: new EnumValue(sorted ? 'DESC' : 'ASC') }];
  const { _id, ...others } = document;
  const changes = {
    ...((changed || !counted) && {
      set: changed ? { [changed.name]: typedInput(changed.field, changed.value) } : others,
    }),
    ...(counted && { increment: { [counted.name]: 1 } }),
  };
  const written = `${singular} { ${shown} }`;
  const generated: typeof call = (kind, field, ...rest) =>
    call(kind, names.generated(field, capitalised(kind)), ...rest);
  return {
    list: generated('query', plural, { where, orderBy, first: 10 }, `totalCount nodes { ${shown} }`),
    get: generated('query', singular, { id }, shown),
    watch: generated('subscription', plural, { orderBy, first: 10 }, `initial totalCount nodes { ${shown} }`),
    create: call('mutation', names.derived(name).create, { [singular]: document }, written),
    update: generated('mutation', `update${type}`, { id: ownId, ...changes }, written),
    remove: generated('mutation', `remove${type}`, { id: ownId }, 'ids'),
  };
}

function generic(collection: string, { id, document, filtered, sorted, changed }: Parts) {
  const valueAt = (one: Parts['changed']) => one && { path: formatKeypath([one.key]), value: jsonFromValue(one.value) };
  const { path, value: eq } = valueAt(filtered) ?? { path: '_id', value: id };
  const orderBy = [{ path: formatKeypath([sorted?.key ?? '_id']), direction: new EnumValue(sorted ? 'DESC' : 'ASC') }];
  const operations = [{ set: valueAt(changed) ?? { path: 'text', value: 'Hello again' } }];
  const [nodes, written] = ['totalCount nodes { _id value }', 'document { _id value }'];
  return {
    list: call('query', 'documents', { collection, where: { path, eq }, orderBy, first: 10 }, nodes),
    get: call('query', 'document', { collection, id }, '_id value'),
    watch: call('subscription', 'documents', { collection, orderBy, first: 10 }, `initial ${nodes}`),
    create: call('mutation', 'upsert', { collection, document }, written),
    update: call('mutation', 'update', { collection, id: ownId, operations }, written),
    remove: call('mutation', 'remove', { collection, id: ownId }, 'ids'),
  };
}

/** The fields that every reader may select without a selection of their own. */
const selectionOf = (fields: FieldDefinitions): readonly string[] =>
  Object.entries(fields)
    .filter(([, field]) => field.read === undefined && field.deprecated === undefined && isLeaf(field))
    .map(([key, { kind, renamed = key }]) => (kind === 'reference' ? idField(renamed) : renamed))
    .slice(0, shownFields);

const isLeaf = (field: FieldDefinition): boolean =>
  hasItems(field)
    ? field.of.kind !== 'reference' && isLeaf(field.of)
    : field.kind !== 'map' && field.kind !== 'attachment';
