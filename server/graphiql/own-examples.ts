/** Examples for GraphiQL that read, write and watch a collection of the user's definitions. */

import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { capitalised, idField, singularField } from '../../definitions/names.ts';
import { isServerSet } from '../../definitions/server-fields.ts';
import { failureOf } from '../../definitions/value-checks.ts';
import { hasItems } from '../../definitions/values.ts';
import type { Value } from '../../replica/values/value.ts';
import type { Example } from './examples.ts';

/** More would not fit into the editor. */
const shownFields = 8;

/** The three tabs tell one story, so they prefer a collection for which a document can be made up. */
export function ownExamples(collections: readonly CollectionDefinition[]): readonly Example[] {
  const chosen = collections.find(({ fields }) => inputOf(fields) !== undefined) ?? collections[0];
  if (chosen === undefined)
    return tabs('Notes', 'documents(collection: "notes", first: 10)', ['_id', 'value'], anyNote);
  const { plural, type, fields } = chosen;
  const selection = ['_id', ...selectionOf(fields)];
  const [input, singular] = [inputOf(fields), singularField(type)];
  const write =
    input === undefined ? undefined : { field: `upsert${type}(\n    ${singular}: ${input}\n  )`, result: singular };
  return tabs(capitalised(plural), `${plural}(first: 10)`, selection, write);
}

interface Write {
  readonly field: string;
  /** The field of the payload that has the document. */
  readonly result: string;
}

const anyNote: Write = {
  field: 'upsert(\n    collection: "notes"\n    document: { text: "Hello" }\n  )',
  result: 'document',
};

function tabs(name: string, list: string, selection: readonly string[], write: Write | undefined): readonly Example[] {
  const document = `{\n      ${selection.join('\n      ')}\n    }`;
  const query = `# Welcome to Tideline. Run this with Ctrl-Enter.
# If the server knows tokens, add under Headers:
# { "Authorization": "Bearer YOUR_TOKEN" }
query ${name} {
  ${list} {
    totalCount
    nodes ${document}
  }
}
`;
  const mutation =
    write &&
    `# Each run adds a document. One operation is one
# transaction: all of it is written, or nothing.
mutation Add {
  ${write.field} {
    ${write.result} ${document}
  }
}
`;
  const subscription = `# GraphiQL runs one operation at a time. So open
# this page in a SECOND WINDOW and run this there;
# then write here: each change arrives there.
subscription Watch {
  ${list} {
    initial
    totalCount
    nodes ${document}
  }
}
`;
  return [query, mutation, subscription].flatMap((text) => (text === undefined ? [] : [{ query: text }]));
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

/** An input with the required fields and the first text; undefined if no value is known for a required field. */
function inputOf(fields: FieldDefinitions): string | undefined {
  const entries = Object.entries(fields).filter(([, field]) => !isServerSet(field));
  const [firstText] = entries.find(([, { kind, read, write }]) => kind === 'string' && !read && !write) ?? [];
  const members: string[] = [];
  for (const [key, field] of entries) {
    if (!field.required && key !== firstText) continue;
    const literal = literalOf(field);
    if (literal !== undefined) members.push(`${field.renamed ?? key}: ${literal}`);
    else if (field.required) return undefined;
  }
  return members.length === 0 ? '{}' : `{ ${members.join(', ')} }`;
}

/** A GraphQL literal that passes the checks of the field. */
function literalOf(field: FieldDefinition): string | undefined {
  switch (field.kind) {
    case 'map':
      return inputOf(field.fields);
    case 'mapOf':
      return '{}';
    case 'list':
    case 'setOf':
      return '[]';
    case 'enumeration':
      return field.values[0];
    default: {
      const value = [...samples[field.kind], field.default, field.min, field.max].find(
        (each) => each !== undefined && each !== null && failureOf(field, each) === undefined,
      );
      return value === undefined ? undefined : JSON.stringify(typeof value === 'bigint' ? String(value) : value);
    }
  }
}

/** A made-up reference or attachment would lead nowhere. */
const samples: Readonly<
  Record<Exclude<FieldDefinition['kind'], 'map' | 'mapOf' | 'list' | 'setOf' | 'enumeration'>, Value[]>
> = {
  string: ['Hello', 'ada@example.com', 'https://example.com', 'Hello from Tideline, how are you today?', 'Hi', 'A'],
  id: ['first'],
  int: [1],
  int64: [1],
  uint64: [1],
  float: [1.5],
  decimal: ['12.50'],
  counter: [1],
  boolean: [true],
  date: ['2026-02-28'],
  dateTime: ['2026-02-28T12:00:00Z'],
  json: ['Hello'],
  reference: [],
  attachment: [],
};
