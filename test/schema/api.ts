/** The whole API without HTTP, over a real replica with its own data folder. */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { anonymous, type Principal } from '../../access/principal.ts';
import { allRights, type Rights } from '../../access/rights.ts';
import { presenceLimits } from '../../common/limits/presence.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { impliedByCollection } from '../../definitions/implied-defaults.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { Turns } from '../../replica/environment/turns.ts';
import { Presence } from '../../replica/presence/presence.ts';
import { ImpliedValues } from '../../replica/query/implied-values.ts';
import { historySelection } from '../../replica/versions.ts';
import { buildSchema } from '../../schema/schema.ts';
import { Execution } from '../../server/execution/execution.ts';
import { PersistedDocuments } from '../../server/operation/persisted-documents.ts';
import type { Result } from '../../server/operation/result.ts';
import { Subscription as OpenSubscription } from '../../server/subscriptions/subscription.ts';
import { ClientShares } from '../../server/traffic/client-shares.ts';
import { openFolderBlobs } from '../../uploads/blobs/folder.ts';
import type { UploadedFile } from '../../uploads/records/uploaded-file.ts';
import { AttachmentService } from '../../uploads/service.ts';
import { type Given, type OpenReplica, openEmbedded, quiet, temporaryFolder, timers } from '../replica/replicas.ts';
import { type TestAnswer, TestReader } from '../server/subscriptions/test-reader.ts';

/** What one principal may ask. */
export interface Asking {
  /** @returns the data of the answer @throws if the answer has errors */
  run(query: string, variables?: Readonly<Record<string, unknown>>): Promise<unknown>;
  /** @returns the whole answer, with its errors */
  answer(query: string, variables?: Readonly<Record<string, unknown>>): Promise<Result>;
  /** @returns the first error of a refused operation @throws if the operation is not refused */
  refused(query: string, variables?: Readonly<Record<string, unknown>>): Promise<Refusal>;
  /** Opens a subscription. @throws if the server refuses it */
  subscribe(query: string, variables?: Readonly<Record<string, unknown>>): Promise<Subscription>;
  /** Opens a subscription whose events go to a reader. */
  open(
    query: string,
    variables: Readonly<Record<string, unknown>> | undefined,
    reader: TestReader,
  ): Promise<Result | OpenSubscription>;
  /** Resolves after at least one turn, once the server has no work left for a later one. */
  idle(): Promise<void>;
}

/** Asks as a principal of whom nothing is known. */
export interface Api extends Asking, AsyncDisposable {
  readonly replica: OpenReplica['replica'];
  readonly execution: Execution;
  /** @param causality the extension of each request */
  as(principal: Principal, causality?: object): Asking;
  /** Uploads a text; the result is the value of a `File` variable. */
  file(text: string, filename?: string, contentType?: string): Promise<UploadedFile>;
}

export interface Refusal {
  readonly code: unknown;
  readonly argument: unknown;
  readonly message: string;
}

export interface Subscription extends AsyncDisposable {
  /** @returns the data of the next event @throws if the event has errors, or none comes within five seconds */
  next(): Promise<unknown>;
  /** @returns true if the subscription ended, false if another event came */
  ended(): Promise<boolean>;
}

export const sample = () => loadDefinitions('collections.ts');
export const undefinedCollections = (): Definitions => checkDefinitions({});

export interface ApiOptions extends Partial<Given> {
  readonly rightsOf?: (principal: Principal) => Rights;
  readonly warns?: boolean;
  /** How long large reads go on in one turn; 0 interrupts them wherever they can be interrupted. */
  readonly turnMilliseconds?: number;
  /** Where the data folder is created. */
  readonly parentFolder?: string;
}

const elapsed = () => performance.now();

/** These tests store and inspect documents through the generic API, for each principal. Definitions may say otherwise. */
function withGenericApi(definitions: Definitions): Definitions {
  const { api } = definitions;
  return { ...definitions, api: { ...api, generic: api.stated.generic ?? api.generated } };
}

export async function openApi(
  defined: Definitions = undefinedCollections(),
  {
    rightsOf = () => allRights,
    warns = false,
    turnMilliseconds = turnLimits.turnMilliseconds,
    parentFolder,
    ...given
  }: ApiOptions = {},
): Promise<Api> {
  const definitions = withGenericApi(defined);
  const folder = await temporaryFolder(parentFolder);
  const implied = new ImpliedValues(impliedByCollection(definitions.collections));
  const opened = await openEmbedded(folder.path, 'a', definitions.indexes, { ...given, implied });
  const { replica } = opened;
  if (definitions.history) await replica.events.declare([historySelection(definitions.history)]);
  const attachments = new AttachmentService({
    id: () => replica.id,
    blobs: await openFolderBlobs(join(folder.path, 'blobs'), Date.now()),
    peers: () => [],
    lastWriteAt: () => undefined,
    timers,
    random: (bytes) => randomBytes(bytes),
    logger: quiet,
    channel: undefined,
    publicUrl: undefined,
    openSignedUrls: undefined,
    maximumUploadBytes: 1024 * 1024,
  });
  await attachments.start();
  const uploads: AsyncDisposable[] = [];
  let dueTurns = 0;
  function next(call: () => void): void {
    dueTurns += 1;
    setImmediate(() => {
      dueTurns -= 1;
      call();
    });
  }
  async function idle(): Promise<void> {
    do await new Promise(setImmediate);
    while (dueTurns > 0);
  }
  const execution = new Execution({
    schema: buildSchema(definitions),
    documents: new PersistedDocuments({ trusted: new Map(), trustedOnly: false }),
    replica,
    definitions,
    attachments,
    logger: quiet,
    presence: new Presence({
      timers,
      elapsed,
      random: randomBytes,
      shares: new ClientShares(presenceLimits.presenceMembers),
    }),
    observer: { finished: () => {}, subscriptions: () => {} },
    rightsOf,
    random: randomBytes,
    viewedAs: () => anonymous,
    elapsed,
    now: Date.now,
    turns: new Turns({ elapsed, next, milliseconds: turnMilliseconds }),
    isSchemaPublic: true,
    warns,
  });

  function prepare(
    principal: Principal,
    causality: object,
    query: string,
    variables: Readonly<Record<string, unknown>> = {},
  ) {
    // JSON drops undefined members, so a client would not send them.
    const sent = Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== undefined));
    return execution.prepare({
      principal,
      client: undefined,
      query,
      variables: sent,
      extensions: { causality },
      mayWrite: true,
    });
  }
  const as = (principal: Principal, causality: object = {}): Asking => {
    const answer: Asking['answer'] = async (query, variables) => {
      const prepared = prepare(principal, causality, query, variables);
      const { result } = 'operation' in prepared ? await execution.run(prepared) : { result: { errors: prepared } };
      for (const session of uploads.splice(0)) await session[Symbol.asyncDispose]();
      return result;
    };
    const open: Asking['open'] = async (query, variables, reader) => {
      const prepared = prepare(principal, causality, query, variables);
      return 'operation' in prepared ? execution.subscribe(prepared, reader) : { errors: prepared };
    };
    return { ...asking(answer, open), idle };
  };

  return {
    ...as(anonymous),
    as,
    replica,
    execution,
    async file(text, filename, contentType = 'text/plain') {
      const session = attachments.beginUploads(() => undefined);
      uploads.push(session);
      const file = await session.receive('0', Readable.from([Buffer.from(text)]), filename, contentType);
      await session.keep();
      return file;
    },
    async [Symbol.asyncDispose]() {
      await execution.settled();
      for (const session of uploads) await session[Symbol.asyncDispose]();
      await attachments.close();
      await opened.close();
      await folder[Symbol.asyncDispose]();
    },
  };
}

function asking(answer: Asking['answer'], open: Asking['open']): Omit<Asking, 'idle'> {
  return {
    answer,
    open,
    run: async (query, variables) => dataOf(await answer(query, variables)),
    async refused(query, variables) {
      const isSubscription = query.trimStart().startsWith('subscription');
      const answered = await (isSubscription ? open(query, variables, new TestReader()) : answer(query, variables));
      if (answered instanceof OpenSubscription) throw new Error('the subscription was not refused');
      const [error] = answered.errors ?? [];
      if (error === undefined || ('data' in answered && answered.data))
        throw new Error(`not refused: ${JSON.stringify(answered)}`);
      return { code: error.extensions.code, argument: error.extensions.argument, message: error.message };
    },
    async subscribe(query, variables) {
      const reader = new TestReader();
      const subscription = await open(query, variables, reader);
      if (!(subscription instanceof OpenSubscription)) throw new Error(JSON.stringify(subscription));
      return {
        next: async () => dataOf(await within(reader.next(), query)),
        ended: async () => (await within(reader.next(), query)) === undefined,
        [Symbol.asyncDispose]: async () => subscription.leave(),
      };
    },
  };
}

/** @param path for example `upsert.document.id` or `edges.0.cursor` @throws if there is no text at the path */
export function textAt(data: unknown, path: string): string {
  const found = path.split('.').reduce(memberOf, data);
  if (typeof found !== 'string') throw new Error(`no text at ${path} of ${JSON.stringify(data)}`);
  return found;
}

/** @returns the `_id`s of the objects in the list at a path, joined to one text */
export function idsAt(data: unknown, path: string): string {
  const found = path.split('.').reduce(memberOf, data);
  if (!Array.isArray(found)) throw new Error(`no list at ${path} of ${JSON.stringify(data)}`);
  return found.map((node) => memberOf(node, '_id')).join('');
}

const memberOf = (data: unknown, key: string): unknown =>
  typeof data === 'object' && data !== null ? Reflect.get(data, key) : undefined;

/** @returns a copy whose objects have the usual prototype, so that toEqual accepts literals */
function dataOf(result: TestAnswer | undefined): unknown {
  if (result === undefined) throw new Error('the subscription has ended');
  if (result.errors) throw new Error(JSON.stringify(result.errors));
  return JSON.parse(JSON.stringify(result.data));
}

function within<Value>(promise: Promise<Value>, what: string): Promise<Value> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`nothing came within 20 seconds: ${what}`)), 20_000);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
