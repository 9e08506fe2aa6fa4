import { readdirSync, readFileSync } from 'node:fs';
import {
  buildASTSchema,
  extendSchema,
  findBreakingChanges,
  type GraphQLArgument,
  type GraphQLEnumType,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLNamedType,
  type GraphQLSchema,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isSpecifiedScalarType,
  parse,
  printSchema,
  buildSchema as schemaFromText,
} from 'graphql';
import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import { genericRootFields, genericTypes } from '../../definitions/generic-names.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { specifiedTypes } from '../../definitions/names.ts';
import { buildSchema } from '../../schema/schema.ts';

const contractFile = (name: string) => readFileSync(new URL(`./contract/${name}.graphql`, import.meta.url), 'utf8');

const generic = buildASTSchema(parse(contractFile('generic')));
const typed = extendSchema(generic, parse(contractFile('typed')));
const additions = readdirSync(new URL('./contract', import.meta.url))
  .map((file) => file.replace('.graphql', ''))
  .filter((name) => name !== 'generic' && name !== 'typed');
const contract = extendSchema(typed, parse(additions.map(contractFile).join('\n')));

/** The types, fields, arguments and defaults of a schema as sorted lines, without descriptions. */
function promises(schema: GraphQLSchema): readonly string[] {
  return Object.values(schema.getTypeMap()).flatMap(linesOf).sort();
}

function linesOf(type: GraphQLNamedType): readonly string[] {
  if (type.name.startsWith('__') || isSpecifiedScalarType(type)) return [];
  const kind = type.constructor.name.replace(/^GraphQL|Type$/g, '');
  const lines = [`${kind} ${type.name}`];
  if (isEnumType(type)) lines.push(...type.getValues().map(({ name }) => `${type.name}.${name}`));
  if (isInputObjectType(type)) {
    if (type.isOneOf) lines.push(`${type.name} @oneOf`);
    lines.push(...Object.values(type.getFields()).map((field) => `${type.name}.${inputLine(field)}`));
  }
  if (isObjectType(type) || isInterfaceType(type)) {
    lines.push(...type.getInterfaces().map(({ name }) => `${type.name} implements ${name}`));
    for (const field of Object.values(type.getFields())) lines.push(...fieldLines(type.name, field));
  }
  return lines;
}

const inputLine = ({ name, type, defaultValue }: GraphQLArgument | GraphQLInputField): string =>
  `${name}: ${type}${defaultValue === undefined ? '' : ` = ${JSON.stringify(defaultValue)}`}`;

const fieldLines = (parent: string, { name, type, args }: GraphQLField<unknown, unknown>): readonly string[] => [
  `${parent}.${name}: ${type}`,
  ...args.map((argument) => `${parent}.${name}(${inputLine(argument)})`),
];

/** The descriptions of a schema, by type (`Car`) or member (`Car.make`). */
function descriptions(schema: GraphQLSchema): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const add = (name: string, text: string | null | undefined) => {
    if (text) found.set(name, text.replace(/\s+/g, ' '));
  };
  for (const type of Object.values(schema.getTypeMap())) {
    if (type.name.startsWith('__') || isSpecifiedScalarType(type)) continue;
    add(type.name, type.description);
    if (isEnumType(type))
      for (const { name, description } of enumValues(type)) add(`${type.name}.${name}`, description);
    if (isInputObjectType(type) || isObjectType(type) || isInterfaceType(type)) {
      for (const field of Object.values(type.getFields())) add(`${type.name}.${field.name}`, field.description);
    }
  }
  return found;
}

const enumValues = (type: GraphQLEnumType) => type.getValues();

/** Prints a schema and parses the text, to compare what clients see. */
const printed = (schema: GraphQLSchema) => schemaFromText(printSchema(schema));

describe('the schema', () => {
  it('has everything in the contract files', async () => {
    const schema = printed(buildSchema(await loadDefinitions('collections.ts')));
    const held = new Set(promises(schema));

    const promised = promises(contract);
    expect(promised.length).toBeGreaterThan(400);
    expect(promised.filter((line) => !held.has(line))).toEqual([]);
  });

  it('has no breaking change for clients of the contract', async () => {
    expect(findBreakingChanges(contract, buildSchema(await loadDefinitions('collections.ts')))).toEqual([]);
  });

  it('has the descriptions of the contract', async () => {
    const carried = descriptions(printed(buildSchema(await loadDefinitions('collections.ts'))));
    const missing = [...descriptions(contract)].filter(([name, text]) => carried.get(name) !== text);
    expect(missing).toEqual([]);
  });

  it('without definitions is the generic API, whose names are all listed', () => {
    const schema = buildSchema(checkDefinitions({}));
    const typed = new Set(genericTypes.filter((name) => /^(String|Int|Float|Boolean|Id)(List)?Filter$/.test(name)));
    const types = Object.keys(schema.getTypeMap()).filter((name) => !name.startsWith('__'));
    expect([...types].sort()).toEqual([...genericTypes, ...specifiedTypes].sort());
    expect(typed.size).toBe(10);

    const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
    const fields = new Set(roots.flatMap((root) => Object.keys(root?.getFields() ?? {})));
    expect([...fields].sort()).toEqual([...genericRootFields].sort());
  });
});
