/** Reads the text of a schema's files. */
import { Source } from 'graphql';
import { inferLimits } from '../../../common/limits/commands.ts';
import { peek } from '../../formats/bytes.ts';
import { decode, encodingOf } from '../../formats/decoding.ts';
import { openSource } from '../../import/document-source.ts';
import { isIntrospection, sdlOfIntrospection, sdlOfModule } from './embedded-sdl.ts';

const isModule = (path: string): boolean => /\.[cm]?[jt]sx?$/i.test(path);

/** A file of JSON may have data, so its beginning decides. */
export async function isSchemaFile(path: string, encoding: string | undefined): Promise<boolean> {
  if (!/\.json$/i.test(path)) return /\.(?:graphqls?|gql)$/i.test(path) || isModule(path);
  let head = '';
  for await (const part of partsOf(path, encoding)) {
    head += part;
    if (head.length > 200) break;
  }
  return isIntrospection(head);
}

async function* partsOf(path: string, encoding: string | undefined): AsyncGenerator<string> {
  await using source = await openSource(path);
  const { head, all } = await peek(source.read(), (bytes) => bytes.length >= 4);
  yield* decode(all, encoding ?? encodingOf(head) ?? 'utf-8');
}

/** @throws {Error} the file cannot be read, is too long, or has no schema */
export async function readSchemaFile(path: string, encoding: string | undefined): Promise<Source> {
  let text = '';
  for await (const part of partsOf(path, encoding)) {
    text += part;
    if (text.length > inferLimits.schemaCharacters)
      throw new Error(`${path} has more than ${inferLimits.schemaCharacters} characters: split it into several files`);
  }
  const name = path === '-' ? 'stdin' : path;
  if (isIntrospection(text)) return new Source(sdlOfIntrospection(text, name), `the SDL of ${name}`);
  return new Source(isModule(path) ? sdlOfModule(text, name) : text, name);
}
