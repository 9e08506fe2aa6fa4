/** Reads the text of a schema's files. */
import { Source } from 'graphql';
import { inferLimits } from '../../../common/limits/commands.ts';
import { peek } from '../../formats/bytes.ts';
import { decode, encodingOf } from '../../formats/decoding.ts';
import { openSource } from '../../import/document-source.ts';

export const isSchemaFile = (path: string): boolean => /\.(?:graphqls?|gql)$/i.test(path);

/** @throws {Error} the file cannot be read, or is too long */
export async function readSchemaFile(path: string, encoding: string | undefined): Promise<Source> {
  await using source = await openSource(path);
  const { head, all } = await peek(source.read(), (bytes) => bytes.length >= 4);
  let text = '';
  for await (const part of decode(all, encoding ?? encodingOf(head) ?? 'utf-8')) {
    text += part;
    if (text.length > inferLimits.schemaCharacters)
      throw new Error(`${path} has more than ${inferLimits.schemaCharacters} characters: split it into several files`);
  }
  return new Source(text, path === '-' ? 'stdin' : path);
}
