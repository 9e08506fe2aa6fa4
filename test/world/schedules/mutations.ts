/** An edit as GraphQL, and as the changes that the model expects of it. */
import { type Change, collectionOf, fields, idOf, isRegister, type Name, type Write } from '../model/journal.ts';
import { invalidBody } from './clinic.ts';
import type { Edit, Values } from './steps.ts';

export interface Request {
  readonly query: string;
  readonly variables: Record<string, unknown>;
}

/** By its name, an argument's type and value. */
type Arguments = Readonly<Record<string, readonly [string, unknown]>>;

const capitalized = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);
const singularOf = (collection: string): string => collection.replace(/ies$/, 'y').replace(/s$/, '');
const documentsOf = (edit: Edit): readonly Name[] => ('documents' in edit ? edit.documents : [edit.document]);

function inputOf({ parent, tags, photo, ...texts }: Values, fileId?: string): object {
  return { ...texts, parent: parent && idOf(parent), tags: tags && [tags], photo: photo && fileId };
}

export function documentOf(name: Name, values: Values, fileId?: string): object {
  const user = collectionOf(name) === 'posts' ? name.replace(/.*-/, '') : undefined;
  return { _id: idOf(name), user, ...inputOf(values, fileId) };
}

/** One transaction. @param others further fields of the mutation */
export function upsertsOf(lists: Record<string, readonly object[]>, others: readonly string[] = []): Request {
  const names = Object.keys(lists);
  const upserts = names.map((name) => `${name}: upsertMany(collection: "${name}", documents: $${name}) { __typename }`);
  return {
    query: `mutation (${names.map((name) => `$${name}: [JSON!]!`)}) { ${upserts} ${others} }`,
    variables: lists,
  };
}

/** @param fileId of the edit's photo */
export function requestOf(edit: Edit, number: number, fileId: string | undefined): Request {
  const documents = documentsOf(edit);
  const [document = ''] = documents;
  const collection = collectionOf(document);
  const singular = singularOf(collection);
  const type = capitalized(singular);
  const id = ['ID!', idOf(document)] as const;
  const where = [`${type}Filter!`, { _id: { in: documents.map(idOf) } }] as const;
  // The model expects the same of a counter in a mapOf as of any other.
  const countsByKey = collection === 'notes';
  const receipt = { _id: String(number), body: edit.kind === 'invalid' ? invalidBody : 'valid' };

  function call(field: string, args: Arguments, selection = '__typename'): Request {
    const entries = Object.entries(args);
    const query = `mutation ($receipt: ReceiptInput!, ${entries.map(([name, [type]]) => `$${name}: ${type}`)}) {
      edit: ${field}(${entries.map(([name]) => `${name}: $${name}`)}) { ${selection} }
      upsertReceipt(receipt: $receipt) { __typename }
    }`;
    const values = Object.fromEntries(entries.map(([name, [, value]]) => [name, value]));
    // JSON leaves out the members that are undefined.
    return { query, variables: JSON.parse(JSON.stringify({ receipt, ...values })) };
  }

  switch (edit.kind) {
    case 'upsert':
      return call(`upsert${type}`, { [singular]: [`${type}Input!`, documentOf(document, edit.values, fileId)] });
    case 'update':
      return call(`update${type}`, { id, set: [`${type}Input`, inputOf(edit.values, fileId)] });
    case 'add':
    case 'discard':
      return call(`update${type}`, { id, [edit.kind]: [type + capitalized(edit.kind), { tags: [edit.tag] }] });
    case 'increment':
    case 'invalid': {
      const counts = { visits: edit.amount };
      return call(`update${type}`, { id, increment: [`${type}Increment`, countsByKey ? { counts } : counts] });
    }
    case 'clear':
      if (countsByKey && edit.field === 'visits')
        return call(`update${type}`, { id, removeKeys: ['[String!]', ['counts.visits']] });
      return call(`update${type}`, { id, remove: [`[${type}Field!]`, [edit.field]] });
    case 'remove':
      return call(`remove${type}`, { id }, 'ids');
    case 'erase':
      return call('erase', { id, collection: ['String!', collection] });
    case 'update by filter': {
      const set = [`${type}Input`, inputOf(edit.values, fileId)] as const;
      return call(`update${capitalized(collection)}`, { where, set }, `rows: ${collection} { _id }`);
    }
    case 'remove by filter':
      return call(`remove${capitalized(collection)}`, { where }, 'ids');
    case 'save':
    case 'amend': {
      const field = edit.kind === 'save' && edit.through === 'optimistic' ? 'saveAtServer' : edit.kind;
      const selection = edit.kind === 'save' ? '{ __typename }' : '';
      const query = `mutation ($isNote: Boolean!, $id: ID!, $parent: ID, $title: String!, $number: Int!) {
        edit: ${field}(isNote: $isNote, id: $id, parent: $parent, title: $title, number: $number) ${selection}
      }`;
      const { parent, title } = edit.values;
      return {
        query,
        variables: {
          isNote: collection === 'notes',
          id: idOf(document),
          parent: parent ? idOf(parent) : null,
          title,
          number,
        },
      };
    }
    case 'visit': {
      const query =
        'mutation ($id: ID!, $by: Float!, $number: Int!) { visit(chart: $id, by: $by, number: $number) { _id } }';
      return { query, variables: { id: idOf(document), by: edit.amount, number } };
    }
  }
}

export const forms: Readonly<Record<Edit['kind'], Write['form']>> = {
  upsert: 'upsert',
  save: 'upsert',
  update: 'update',
  amend: 'guarded',
  add: 'update',
  discard: 'update',
  increment: 'update',
  clear: 'update',
  visit: 'custom',
  invalid: 'invalid',
  remove: 'removal',
  erase: 'erasure',
  'update by filter': 'filter',
  'remove by filter': 'removal',
};

function changesIn(document: Name, edit: Edit): readonly Change[] {
  if ('tag' in edit) return [{ kind: edit.kind, document, field: 'tags', value: edit.tag }];
  if ('amount' in edit) return [{ kind: 'add', document, field: 'visits', value: String(edit.amount) }];
  if ('field' in edit) return [{ kind: 'clear', document, field: edit.field }];
  if (!('values' in edit)) return [{ kind: edit.kind === 'erase' ? 'erase' : 'remove', document }];
  return fields.flatMap((field) => {
    const value = edit.values[field]?.trim();
    return value === undefined ? [] : { kind: isRegister(field) ? 'set' : 'add', document, field, value };
  });
}

/** @param reached the ids in the answer to a removal, a write by filter or `amend` */
export function changesOf(edit: Edit, reached?: readonly string[]): readonly Change[] {
  const isInDoubt = reached === undefined && ['filter', 'guarded', 'removal'].includes(forms[edit.kind]);
  return documentsOf(edit)
    .filter((document) => reached?.includes(idOf(document)) ?? true)
    .flatMap((document) => changesIn(document, edit).map((change) => ({ ...change, isInDoubt })));
}
