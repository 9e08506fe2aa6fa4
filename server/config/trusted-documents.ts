/**
 * Reads the manifests of trusted documents: JSON objects that map the ids of documents to their texts, as GraphQL Code
 * Generator (`persistedDocuments`) and relay-compiler (`persistConfig`) write them.
 */
import { readFile } from 'node:fs/promises';
import type { GraphQLSchema } from 'graphql';
import * as z from 'zod';
import { ConfigurationError, type Wording } from '../../common/errors.ts';
import { checkedDocument } from '../operation/operation-cache.ts';
import { sha256Of, withoutPrefix } from '../operation/persisted-documents.ts';

const manifestType = z.record(z.string(), z.string());

/**
 * @param files absolute paths
 * @returns the texts by their ids, without the prefix `sha256:`
 * @throws {ConfigurationError} lists every fault: a file cannot be read or is not a manifest, or a document is not
 *   valid in the schema, not the one that its hash names, or another one than its id has elsewhere
 */
export async function readTrustedDocuments(
  files: readonly string[],
  schema: GraphQLSchema,
): Promise<ReadonlyMap<string, string>> {
  const textsById = new Map<string, string>();
  const faults: Wording[] = [];
  for (const file of files) {
    const addFault = (problem: string) => faults.push((name) => `${name('TRUSTED_DOCUMENTS')}: ${file}: ${problem}`);
    const manifest = await readManifest(file);
    if (typeof manifest === 'string') {
      addFault(manifest);
      continue;
    }
    for (const [id, text] of manifest) {
      const key = withoutPrefix(id);
      const known = textsById.get(key);
      const problem = known === undefined ? problemOf(id, text, schema) : otherTextProblem(known, text);
      if (problem !== undefined) addFault(`${JSON.stringify(id)}${nameIn(text)}: ${problem}`);
      textsById.set(key, text);
    }
  }
  if (faults.length > 0) throw new ConfigurationError(faults);
  return textsById;
}

/** @returns the ids and texts of a manifest, or what is wrong with it */
async function readManifest(file: string): Promise<readonly (readonly [string, string])[] | string> {
  const form = 'give a JSON object that maps ids to documents, as GraphQL Code Generator and relay-compiler write it';
  try {
    const { data } = manifestType.safeParse(JSON.parse(await readFile(file, 'utf8')));
    return data === undefined ? `is not a manifest: ${form}` : Object.entries(data);
  } catch (error) {
    if (error instanceof SyntaxError) return `is not valid JSON: ${form}`;
    return `cannot be read: ${error instanceof Error ? error.message : String(error)}`;
  }
}

const remedy = 'generate the manifest again from the schema of this server';

function problemOf(id: string, text: string, schema: GraphQLSchema): string | undefined {
  if (id !== withoutPrefix(id) && sha256Of(text) !== withoutPrefix(id)) {
    return `the document is not the one that this hash names: ${remedy}`;
  }
  const checked = checkedDocument(schema, text);
  if ('kind' in checked) return undefined;
  return `${checked.map(({ message }) => message).join('; ')}: ${remedy}`;
}

const otherTextProblem = (known: string, text: string): string | undefined =>
  known === text ? undefined : 'another document has the same id: give each its own';

/** The name of the first operation or fragment, to find it by. */
function nameIn(text: string): string {
  const [, name] = /\b(?:query|mutation|subscription|fragment)\s+([_A-Za-z]\w*)/.exec(text) ?? [];
  return name === undefined ? '' : ` (${name})`;
}
