import * as z from 'zod';
import { otherName } from '../../definitions/names.ts';
import type { Server } from './server.ts';

const root = z.object({ fields: z.array(z.object({ name: z.string() })) });
const roots = z.object({ query: root, mutation: root });

/** An app's own field wins its name. @returns what selects a built-in root field under its usual name */
export async function builtInFields(server: Server): Promise<(root: 'query' | 'mutation', name: string) => string> {
  const query = '{ __schema { query: queryType { fields { name } } mutation: mutationType { fields { name } } } }';
  const schema = roots.parse((await server.ask(query, {})).__schema);
  return (root, name) => {
    const other = otherName('builtIn', name);
    return schema[root].fields.some((field) => field.name === other) ? `${name}: ${other}` : name;
  };
}
