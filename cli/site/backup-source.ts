/** The running server to back up. */
import * as z from 'zod';
import { ConfigurationError } from '../../common/errors.ts';
import { printable } from '../../common/printable.ts';
import type { Head } from '../../replica/crdt/version.ts';
import { decodeToken, encodeToken, type Token, tokenMarkDigits } from '../../replica/names/causality-token.ts';
import { backupMediaType } from '../../server/backup/answer.ts';
import { FileNotSent } from '../../server/backup/write.ts';
import { tokenHeader } from '../../uploads/http/handler-options.ts';

/** The server sends no copy of its store, though its data folder may have one. */
export class StoreNotSent extends Error {}

const noRoute =
  'it has no DATA_DIR, or a proxy does not pass /backup on. Run this command on a machine that has a data folder, with the environment of its server';

export class BackupSource {
  readonly url: string;
  readonly #adminSecret: string | undefined;
  readonly #signal: AbortSignal;

  /** @param url that of its GraphQL API */
  constructor(url: string, adminSecret: string | undefined, signal: AbortSignal) {
    this.url = url;
    this.#adminSecret = adminSecret;
    this.#signal = signal;
  }

  /** @throws {ConfigurationError} the server would not give this client all files */
  async checkAdmin(): Promise<void> {
    const response = await this.#fetch('attachments', undefined, { method: 'HEAD' });
    if (response.status === 401 || response.status === 403) throw this.#notAdmin();
  }

  /**
   * The body that server/backup/answer.ts describes.
   * @throws {StoreNotSent} @throws {ConfigurationError}
   */
  async store(waitMilliseconds: number, allowsIncomplete: boolean): Promise<AsyncIterable<Uint8Array>> {
    const path = `backup?wait=${Math.ceil(waitMilliseconds / 1_000)}${allowsIncomplete ? '&allow-incomplete' : ''}`;
    const response = await this.#fetch(path, undefined, { method: 'POST' });
    if (response.headers.get('content-type') === backupMediaType) {
      const brokeOff = `--url: the download from ${this.url} broke off: see the server's log, and try again`;
      return this.#bodyOf(response, new ConfigurationError([brokeOff]));
    }
    const { code, problem } = await answerOf(response);
    if (code === 'UNAUTHENTICATED') throw this.#notAdmin();
    // A proxy or an application answers in its own way for a path that it does not pass on.
    throw new StoreNotSent(code === undefined || code === 'NOT_FOUND' ? noRoute : problem);
  }

  #notAdmin(): ConfigurationError {
    const problem =
      this.#adminSecret === undefined ? 'gives its data only to the admin' : 'does not accept this secret';
    return new ConfigurationError([`ADMIN_SECRET: ${this.url} ${problem}: set that of the server`]);
  }

  /**
   * The version that the server shows.
   * @param head it waits until it has reached this
   * @returns undefined if that is no part of its history
   */
  async version(head: Head | undefined): Promise<Token | undefined> {
    // It writes nothing. A query of this field would get no token, and a definition may take the name of any other.
    const body = JSON.stringify({ query: 'mutation { __typename }', extensions: { causality: {} } });
    const { token, code, problem } = await answerOf(await this.#fetch('', head, { method: 'POST', body }));
    if (code === 'TOKEN_UNREACHABLE') return undefined;
    if (code === undefined && token !== undefined) return decodeToken(token, 'the token of the server');
    throw new ConfigurationError([`--url: ${this.url} cannot be backed up: ${problem}`]);
  }

  /**
   * @param head a version that has the attachment
   * @throws {FileNotSent}
   * @throws {ConfigurationError} the server is away
   */
  async *bytesOf(attachment: string, head: Head): AsyncGenerator<Uint8Array, void, undefined> {
    const response = await this.#fetch(`attachments/${attachment}`, head, {});
    if (response.status === 409) throw new FileNotSent('no replica that answers has it undamaged');
    if (!response.ok) throw new FileNotSent((await answerOf(response)).problem);
    yield* this.#bodyOf(response, new FileNotSent("its download broke off: see the server's log"));
  }

  async *#bodyOf(response: Response, brokeOff: Error): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      yield* response.body ?? [];
    } catch {
      this.#signal.throwIfAborted();
      throw brokeOff;
    }
  }

  async #fetch(path: string, head: Head | undefined, request: RequestInit): Promise<Response> {
    const headers = {
      'content-type': 'application/json',
      ...(this.#adminSecret !== undefined && { authorization: `Bearer ${this.#adminSecret}` }),
      ...(head && { [tokenHeader]: tokenOf(head) }),
    };
    try {
      // A signal of its own, as fetch leaves a listener on it until the garbage is collected.
      const signal = AbortSignal.any([this.#signal]);
      return await fetch(new URL(path, this.url.replace(/\/$/, '')), { ...request, headers, signal });
    } catch (error) {
      this.#signal.throwIfAborted();
      // fetch only says that it failed.
      const reason = error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error);
      throw new ConfigurationError([
        `--url: ${this.url} cannot be reached (${reason}): start the server, or say where it is`,
      ]);
    }
  }
}

const tokenOf = ({ log, position, mark }: Head): string =>
  encodeToken({ log, position, mark: mark.slice(0, tokenMarkDigits), journaled: new Map(), evicted: false });

const answerType = z.object({
  errors: z.array(z.object({ message: z.string(), extensions: z.object({ code: z.string() }) })).optional(),
  extensions: z.object({ causality: z.object({ token: z.string() }).optional() }).optional(),
});

async function answerOf(response: Response) {
  const { errors: [error] = [], extensions } =
    answerType.safeParse(await response.json().catch(() => undefined)).data ?? {};
  const problem = printable(error?.message ?? `its answer, with status ${response.status}, is not one of Tideline`);
  return { token: extensions?.causality?.token, code: error?.extensions.code, problem };
}
