/** GraphiQL's tabs that read, write and watch a collection of the user. The page may be public: they have no data. */
import { type GraphQLSchema, parse, print } from 'graphql';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { capitalised } from '../../definitions/names.ts';
import { type Call, callsOf } from './collection-examples.ts';
import { anyCollection, type Example } from './examples.ts';
import { EnumValue, type Input } from './sample-documents.ts';

const welcome = `# Welcome to Tideline. Run this with Ctrl-Enter.
# If the server knows tokens, add under Headers:
# { "Authorization": "Bearer YOUR_TOKEN" }`;

const ofWrites = `# Each run adds a document. One operation is one
# transaction: all of it is written, or nothing.`;

const ofEvents = `# GraphiQL runs one operation at a time. So open
# this page in a SECOND WINDOW and run this there;
# then write here: each change arrives there.`;

/** For a schema that has neither a collection nor the generic API. */
export const withoutCollections: Example = {
  query: `${welcome}
# Define a collection to get its queries.
query Viewer {
  viewer {
    subject
  }
}
`,
};

/** For a schema without the generated API. */
export const withOwnSchema: Example = {
  query: `${welcome}
# The book at the left lists your queries.
query Start {
  __typename
}
`,
};

/** The three tabs tell one story, so they prefer a collection for which a document can be made up. */
export function ownExamples(schema: GraphQLSchema, collections: readonly CollectionDefinition[]): readonly Example[] {
  const callsFor = (definition?: CollectionDefinition) =>
    callsOf({ schema, collection: definition?.name ?? anyCollection, definition });
  const chosen = collections.find((one) => callsFor(one).unknown.length === 0) ?? collections[0];
  const { list, create, watch, unknown } = callsFor(chosen);
  const tabs = [
    tab(welcome, capitalised(chosen?.plural ?? 'documents'), list),
    ...(unknown.length === 0 ? [tab(ofWrites, 'Add', create)] : []),
    tab(ofEvents, 'Watch', watch),
  ];
  return chosen ? tabs : tabs.map((one) => ({ ...one, isOfAnyCollection: true }));
}

/** A first visitor sees all documents, and each run of a write makes a new one. */
const leftOut = (name: string, isArgument: boolean): boolean =>
  isArgument ? name === 'where' || name === 'orderBy' : name === '_id';

function tab(comment: string, name: string, { kind, field, args, selection }: Call): Example {
  const operation = `${kind} ${name} { ${field}(${membersOf(args, true)}) { ${selection} } }`;
  return { query: `${comment}\n${print(parse(operation))}\n` };
}

const membersOf = (members: object, areArguments = false): string =>
  Object.entries(members)
    .flatMap(([name, value]) => (leftOut(name, areArguments) ? [] : `${name}: ${literalOf(value)}`))
    .join();

function literalOf(input: Input): string {
  if (input instanceof EnumValue) return input.name;
  if (Array.isArray(input)) return `[${input.map(literalOf).join()}]`;
  return typeof input === 'object' && input !== null ? `{ ${membersOf(input)} }` : JSON.stringify(input);
}
