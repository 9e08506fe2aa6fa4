/** The reference of the GraphQL schema, from what `tideline print-schema` prints. */
import { join } from 'node:path';
import { type DefinitionNode, Kind, parse, print } from 'graphql';
import { runTideline } from './commands.ts';
import { root } from './pages.ts';

const rootTypes = ['Query', 'Mutation', 'Subscription'];

const sectionOf = (heading: string, sdl: string): string => `${heading}\n\n\`\`\`\`graphql\n${sdl}\n\`\`\`\`\n`;

/** Readers look up root fields by name, so each gets a heading of its own. */
function sectionsOf(definition: DefinitionNode): readonly string[] {
  const name = 'name' in definition ? definition.name?.value : undefined;
  if (name === undefined) return [];
  if (definition.kind !== Kind.OBJECT_TYPE_DEFINITION || !rootTypes.includes(name))
    return [sectionOf(`## ${name}`, print(definition))];
  const fields = definition.fields ?? [];
  return [`## ${name}\n`, ...fields.map((field) => sectionOf(`### ${name}.${field.name.value}`, print(field)))];
}

const isRoot = (definition: DefinitionNode): boolean =>
  definition.kind === Kind.OBJECT_TYPE_DEFINITION && rootTypes.includes(definition.name.value);

function schemaPage(introduction: string, definitionsFile: string): string {
  const { definitions } = parse(runTideline(['print-schema'], { COLLECTIONS: join(root, definitionsFile) }));
  const rootsFirst = [...definitions.filter(isRoot), ...definitions.filter((definition) => !isRoot(definition))];
  return [introduction, ...rootsFirst.flatMap(sectionsOf)].join('\n');
}

export const appSchemaPage = (): string =>
  schemaPage(
    `# The schema of an app

A generated app has this schema, with the collection \`notes\` of the type \`Note\`. Each of your collections gets the
same fields and types under its own name. \`npx tideline print-schema\` prints yours.
`,
    'create-tideline/template/collections.ts',
  );

export const genericSchemaPage = (): string =>
  schemaPage(
    `# The generic schema

A server without definitions has this schema. In an app with collections, only the admin sees most of it.
`,
    'docs/manual/no-collections.ts',
  );
