/** Finds the directives of `typeDefs`, and checks them against the option `directives`. */
import {
  type ASTNode,
  type DirectiveNode,
  type DocumentNode,
  type GraphQLDirective,
  type GraphQLSchema,
  isSpecifiedDirective,
  Kind,
  visit,
} from 'graphql';
import { suggestion } from '../../definitions/check-conditions.ts';
import type { OwnSchema } from '../../definitions/own-schema.ts';
import { mergesName } from './merges-directive.ts';
import { placeOf } from './sdl.ts';

export interface DirectiveUse {
  readonly node: DirectiveNode;
  readonly directive: GraphQLDirective;
  /** The object type or interface, and perhaps its field. Undefined where no resolver runs, as on an argument. */
  readonly target: { readonly type: string; readonly field: string | undefined } | undefined;
}

const isBuiltIn = (directive: GraphQLDirective): boolean =>
  isSpecifiedDirective(directive) || directive.name === mergesName;

/** Reads the documents, because the merged schema keeps only one use where two declarations have a directive. */
export function directiveUsesIn(documents: readonly DocumentNode[], sdl: GraphQLSchema): readonly DirectiveUse[] {
  const uses: DirectiveUse[] = [];
  for (const document of documents)
    visit(document, {
      Directive(node, _key, _parent, _path, ancestors) {
        const directive = sdl.getDirective(node.name.value);
        const owners = ancestors.filter((one) => 'kind' in one);
        if (directive && !isBuiltIn(directive)) uses.push({ node, directive, target: targetOf(owners) });
      },
    });
  return uses;
}

/** @param owners the nodes around a directive, beginning with the document */
function targetOf([, type, field, inner]: readonly ASTNode[]): DirectiveUse['target'] {
  const hasResolvers =
    type?.kind === Kind.OBJECT_TYPE_DEFINITION ||
    type?.kind === Kind.OBJECT_TYPE_EXTENSION ||
    type?.kind === Kind.INTERFACE_TYPE_DEFINITION ||
    type?.kind === Kind.INTERFACE_TYPE_EXTENSION;
  if (!hasResolvers || inner !== undefined) return undefined;
  return { type: type.name.value, field: field?.kind === Kind.FIELD_DEFINITION ? field.name.value : undefined };
}

/** Many servers keep their checks in directives, so the app must say of each directive what becomes of it. */
export function directiveFaults(
  uses: readonly DirectiveUse[],
  entries: OwnSchema['directives'],
  sdl: GraphQLSchema,
): readonly string[] {
  const ofEntries = [...entries].flatMap(([name, entry]) => {
    const problem = problemOfEntry(name, entry !== 'ignored', sdl);
    return problem === undefined ? [] : `directives.${name}: ${problem}`;
  });
  const misplaced = uses
    .filter(({ directive, target }) => target === undefined && typeof entries.get(directive.name) === 'function')
    .map(
      ({ node, directive: { name } }) =>
        `${placeOf(node)}: @${name} stands where no resolver runs, so its function cannot act: move it to the field or the object type, or check in your resolvers and write ${name}: 'ignored'`,
    );
  return [...ofEntries, ...misplaced, ...missingEntries(uses.filter(({ directive }) => !entries.has(directive.name)))];
}

const placesInOperations = /^(?:QUERY|MUTATION|SUBSCRIPTION|FIELD|VARIABLE_DEFINITION)$|FRAGMENT/;

function problemOfEntry(name: string, isFunction: boolean, sdl: GraphQLSchema): string | undefined {
  const directive = sdl.getDirective(name);
  if (!directive) {
    const declared = sdl.getDirectives().flatMap((one) => (isBuiltIn(one) ? [] : one.name));
    const remedy = declared.length === 0 ? 'remove the entry' : suggestion(name, declared);
    return `typeDefs declares no such directive: ${remedy}`;
  }
  if (isBuiltIn(directive)) return `@${name} is built in: remove the entry`;
  if (isFunction && directive.locations.every((place) => placesInOperations.test(place)))
    return `@${name} stands in operations, where no function runs: remove the entry, and implement it in a plugin`;
  return undefined;
}

function missingEntries(uses: readonly DirectiveUse[]): readonly string[] {
  const firstUses = new Map<string, DirectiveNode>();
  for (const { directive, node } of uses) firstUses.getOrInsert(directive.name, node);
  if (firstUses.size === 0) return [];
  const entries = Array.from(firstUses.keys(), (name) => `${name}: 'ignored'`).join(', ');
  return [
    ...Array.from(firstUses, ([name, node]) => `${placeOf(node)}: @${name} has no entry in the option directives`),
    `If none of these checks anything, add to the options of defineCollections: directives: { ${entries} }`,
    '  Give a check a function instead: (resolve, args) => (parent, fieldArgs, context, info) => { /* throw to refuse */ return resolve(parent, fieldArgs, context, info); }',
    '  If a plugin makes the check, (resolve) => resolve keeps devices from answering the field.',
  ];
}
