/** Keeps the app's schema file, and the types that a command generates from it, up to date. */
import { existsSync, readFileSync } from 'node:fs';
import { messageOf } from '../client/server.ts';
import { writeSchemaFile } from '../site/schema-file.ts';
import type { Loaded } from './messages.ts';
import { say } from './say.ts';
import { type ShellCommand, startCommand } from './shell-command.ts';

type Schema = Pick<Loaded, 'sdl' | 'typeDefs'>;

/** The file may be the source of the app's `typeDefs`. To overwrite it would lose its comments and directives. */
function writeUnlessOwn(path: string, { sdl, typeDefs }: Schema): void {
  const text = existsSync(path) ? readFileSync(path, 'utf8').trim() : '';
  const isOwn = text !== '' && typeDefs.some((source) => source.includes(text));
  if (isOwn) say(`${path} holds your typeDefs, so it stays as it is: leave out --schema-file, or name another file`);
  else writeSchemaFile(path, sdl);
}

export class Types {
  readonly #schemaFile: string | undefined;
  readonly #line: string | undefined;
  /** The schema that waits for its turn. Of several quick saves, only the last one matters. */
  #waiting: Schema | undefined;
  #work: Promise<void> = Promise.resolve();
  #command: ShellCommand | undefined;

  constructor(schemaFile: string | undefined, line: string | undefined) {
    this.#schemaFile = schemaFile;
    this.#line = line;
  }

  /** Works in the background, one run after the other, so that an older run never overwrites newer types. */
  renew(schema: Schema): void {
    this.#waiting = schema;
    this.#work = this.#work
      .then(() => this.#renewWaiting())
      .catch((error: unknown) => say(`the types were not renewed: ${messageOf(error)}`));
  }

  async end(): Promise<void> {
    const command = this.#command;
    this.#waiting = undefined;
    this.#command = undefined;
    await command?.end();
  }

  async #renewWaiting(): Promise<void> {
    const schema = this.#waiting;
    if (schema === undefined) return;
    this.#waiting = undefined;
    if (this.#schemaFile !== undefined) writeUnlessOwn(this.#schemaFile, schema);
    if (this.#line === undefined) return;
    this.#command = startCommand(this.#line, process.env, 'quiet');
    const code = await this.#command.ended;
    if (this.#command === undefined) return;
    this.#command = undefined;
    say(code === 0 ? 'the types are up to date' : `the types were not renewed: run "${this.#line}" to see why`);
  }
}
