/**
 * Finds out which collections each custom mutation reads and writes. A resolver's text tells before any request, but
 * hides what its helpers do. Its runs tell that too, but only those since the server's start.
 */
import type { GraphQLSchema } from 'graphql';
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { type WriteAction, writeActions } from '../definitions/named-mutations.ts';
import type { Condition } from '../definitions/rules.ts';
import { type Footprint, recordIn } from '../resolvers/typed/footprint.ts';
import type { MutationField } from './mutation-fields.ts';
import { customMutations } from './named-mutations.ts';
import { resolverTextsOf } from './resolver-texts.ts';
import { wrapField } from './wrappers.ts';

/** By the name of a mutation. */
export type Footprints = ReadonlyMap<string, Footprint>;

const recordsOf = memoized((_: GraphQLSchema) => new Map<string, Footprint>());

export const footprintsInRuns = (schema: GraphQLSchema): Footprints => recordsOf(schema);

export function recordFootprints(schema: GraphQLSchema): void {
  for (const { name, field } of customMutations(schema)) {
    const footprint: Footprint = { written: new Set(), checked: new Set(), partlySeen: new Set() };
    recordsOf(schema).set(name, footprint);
    wrapField(field, {
      wrap: (resolve) => (source, args, context, info) => {
        recordIn(footprint, context);
        return resolve(source, args, context, info);
      },
    });
  }
}

export const footprintsInTexts = (schema: GraphQLSchema, definitions: Definitions): Footprints =>
  new Map(customMutations(schema).map((one) => [one.name, footprintInText(one, definitions)]));

/** The collections that the text of a collection's `beforeCommit` queries, and all that it reads. */
export function readsOfBeforeCommit({ name, beforeCommit }: CollectionDefinition) {
  const text = String(beforeCommit ?? '');
  const named = collectionsIn(text, queryCall);
  // A check that hands its tool to a helper most likely queries its own collection.
  const queried = named.length === 0 && passedQueryTool.test(text) ? [name] : named;
  return { queried, read: [...queried, ...collectionsIn(text, getCall)] };
}

const callOf = (tools: string) => new RegExp(`\\b(?:${tools})\\(\\s*["'\`]([^"'\`]+)["'\`]`, 'g');
const writeCall = callOf('upsert|update|remove');
const queryCall = callOf('find|count|aggregate');
const getCall = callOf('get');
const passedQueryTool = /(?<![.\w])(?:find|count|aggregate)\s*[,})]/;

const collectionsIn = (text: string, call: RegExp): readonly string[] =>
  Array.from(text.matchAll(call)).flatMap(([, collection]) => collection ?? []);

const callsByAction = { create: callOf('upsert'), update: callOf('upsert|update'), remove: callOf('remove') };

/** What the text of a mutation's resolver does to a collection, with its caller's rights or the admin's. */
export const actionsInText = (mutation: MutationField, collection: string): readonly WriteAction[] =>
  writeActions.filter((action) => collectionsIn(textOf(mutation), callsByAction[action]).includes(collection));

function footprintInText(mutation: MutationField, definitions: Definitions): Footprint {
  const text = textOf(mutation);
  const checkedBy = (call: RegExp) => (mutation.field.extensions.merges === true ? [] : collectionsIn(text, call));
  const queried = checkedBy(queryCall);
  const checked = new Set([...queried, ...checkedBy(getCall)]);
  // The text does not tell which calls have the admin's rights. No rule limits those, and users cannot repeat them.
  if (text.includes('asAdmin')) return { written: new Set(), checked, partlySeen: new Set() };
  const written = new Set(collectionsIn(text, writeCall));
  const unlimited = queried.filter((name) => !mayImplyRule(text, definitions.get(name)));
  // Without a write, the text does not tell who may call the mutation.
  return { written, checked, partlySeen: new Set(written.size > 0 ? unlimited : []) };
}

/** Whether a filter in the text may select only what the caller can read. Only a run can decide that. */
function mayImplyRule(text: string, definition: CollectionDefinition | undefined): boolean {
  const keys = (definition?.access?.read ?? []).flatMap(({ where }) => (where ? keysIn(where) : []));
  const hasTestOf = (key: string) => new RegExp(`\\b${RegExp.escape(key)}(?:Id)?["']?\\s*:\\s*\\{`).test(text);
  return keys.some(hasTestOf) || passedPrincipal.test(text);
}

/** As in `where: ownedBy(principal)` or `{ ...ownedBy(principal.subject) }`. */
const passedPrincipal = /\w\([^(){}]*\bprincipal\b/;

/** The fields of the document itself that a condition tests. */
function keysIn(condition: Condition): readonly string[] {
  if ('conditions' in condition) return condition.conditions.flatMap(keysIn);
  if (condition.kind === 'not') return keysIn(condition.condition);
  return condition.kind === 'some' ? ['_id', condition.name] : [String(condition.path[0])];
}

const textOf = ({ field }: MutationField): string => resolverTextsOf(field)[0]?.text ?? '';
