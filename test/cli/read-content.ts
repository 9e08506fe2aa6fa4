/** Reads a text as an import reads a file, without a server. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Field } from '../../cli/client/fields.ts';
import type { Reading } from '../../cli/client/reading.ts';
import { openSource } from '../../cli/import/document-source.ts';
import { readDocuments } from '../../cli/import/read-documents.ts';
import { collect } from './collect.ts';

export interface Options extends Partial<Reading> {
  /** The size of the chunks in which the content comes. */
  readonly chunkBytes?: number;
}

export async function read(content: string | Buffer, { chunkBytes, ...options }: Options = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-read-'));
  await using _ = { [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) };
  const path = join(folder, 'documents');
  await writeFile(path, content);
  await using source = await openSource(path);
  const cut = async function* () {
    for await (const chunk of source.read()) {
      const size = chunkBytes ?? chunk.length;
      for (let start = 0; start < chunk.length; start += size) yield chunk.subarray(start, start + size);
    }
  };
  const warnings = new Map<string, string>();
  const warn = (topic: string, message: string) => warnings.set(topic, warnings.get(topic) ?? message);
  const usual = { definition: undefined, idField: undefined, from: 1, stopped: new AbortController().signal, warn };
  const file = await readDocuments({ ...source, read: cut }, { ...usual, ...options });
  const items = (await collect(file.items)).map(({ number, content }) => ({ number, ...content }));
  return { unit: file.unit, items, choices: file.choices, warnings: [...warnings.values()] };
}

/** A rejected one appears as its problem. */
export const documentsIn = async (content: string | Buffer, options?: Options): Promise<readonly unknown[]> =>
  (await read(content, options)).items.map((item) => ('document' in item ? item.document : item.problem));

/** The definition of a collection; a text stands for a field of this kind. */
export const mapOf = (fields: Readonly<Record<string, Field | string>>): Field => ({
  kind: 'map',
  fields: Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [name, typeof field === 'string' ? { kind: field } : field]),
  ),
});
