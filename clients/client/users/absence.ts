/**
 * What a device remembers while it has no token: who was signed in last, and the mutations that have failed since.
 * An app gives no token after a sign-out, but may also give none while its token endpoint fails. The user may then
 * still be typing, so their failed mutations are kept for their return.
 */
import { syncLimits } from '../../../common/limits/devices.ts';
import { newKey } from '../../connection/random.ts';
import { finalErrors, type GraphQLAnswerError } from '../../connection/request-error.ts';
import { isSomebody, type User } from '../../connection/users.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import type { ClientRequest } from '../api/requests.ts';
import { rootFieldsOf } from '../api/syntax.ts';
import type { Result } from '../api/types.ts';
import type { Operation } from '../queue/operation-queue.ts';
import type { AppResolvers } from '../rows/app-resolvers.ts';
import { storedManifest } from '../rows/confirmed-copy.ts';
import { absenceKey, lastUserKey, partOf } from '../storage/user-storage.ts';

export interface FailedMutation extends Operation {
  readonly key: string;
  readonly writtenAt: number;
  readonly errors: readonly GraphQLAnswerError[];
}

interface StoredAbsence {
  readonly user: User;
  readonly failed: readonly FailedMutation[];
}

/** The cast is safe, because only this file writes the entry. */
const absenceIn = (found: Entries) => found.get(absenceKey) as StoredAbsence | undefined;

/** The codes that the lack of a token can cause. */
const tokenlessCodes: readonly unknown[] = ['UNAUTHENTICATED', 'FORBIDDEN', 'DOCUMENT_NOT_FOUND', 'NOT_SYNCED'];

const foundNothing = 'the mutation ran without a token, and may have found none of your documents: retry it';

/** Whether a payload lists no written document, or does not select them. */
const listsNothing = (payload: unknown): boolean =>
  Object.values(payload ?? {}).every((member) => !Array.isArray(member) || member.length === 0);

/** Whether the lack of a token may explain a result. It is only a first test: `keep` decides with the user's schema. */
export function mayLackToken({ document, operationName }: ClientRequest, { errors }: Result): boolean {
  if (errors) return tokenlessCodes.includes(errors[0]?.extensions?.code);
  return rootFieldsOf(document, operationName).some((name) => /remove|update/i.test(name));
}

/** Each method throws StorageError. */
export class Absence {
  readonly #storage: DeviceStorage;
  readonly #resolvers: AppResolvers;

  constructor(storage: DeviceStorage, resolvers: AppResolvers) {
    this.#storage = storage;
    this.#resolvers = resolvers;
  }

  /** @param known who was signed in last in this tab @returns the absent user, if there is one */
  async begin(known: User | undefined): Promise<User | undefined> {
    let user: User | undefined;
    await this.#storage.update([absenceKey, lastUserKey], (found) => {
      const last = found.get(lastUserKey)?.toString();
      const absent = absenceIn(found)?.user;
      user = [known, last, absent].find(isSomebody);
      return new Map(user === absent ? [] : [[absenceKey, { user, failed: [] }]]);
    });
    return user;
  }

  /** Keeps only a mutation that the device would have queued. Any other, such as a sign-in, may hold a secret. */
  async keep(known: User | undefined, request: ClientRequest, result: Result): Promise<void> {
    const user = await this.begin(known);
    const hashed = user === undefined ? undefined : await storedManifest(partOf(this.#storage, user));
    if (hashed === undefined) return;
    const seed = newKey();
    const writtenAt = Date.now();
    const engine = this.#resolvers.engineOf(hashed.manifest);
    if (engine.attempt({ ...request, seed, writtenAt }).kind === 'direct') return;
    if (!result.errors && !engine.lenientKeysOf(request).some((key) => listsNothing(result.data?.[key]))) return;
    const errors = result.errors ?? finalErrors('UNAUTHENTICATED', foundNothing);
    const { headers } = request;
    const body = { ...request.body, extensions: { ...request.body.extensions, device: { seed } } };
    await this.#change((absence) => {
      if (absence.user !== user || absence.failed.length >= syncLimits.tokenlessFailures) return absence;
      return { ...absence, failed: [...absence.failed, { key: newKey(), body, headers, writtenAt, errors }] };
    });
  }

  /**
   * Ends the absence. If another user has come, the mutations may be either's. They are then dropped, as their
   * callers have had the results.
   * @param take stores the mutations for the user who has returned
   */
  async end(user: User, take: (failed: readonly FailedMutation[]) => Promise<void>): Promise<void> {
    const absence = absenceIn(await this.#storage.read(absenceKey));
    if (absence === undefined) return;
    if (absence.user === user) await take(absence.failed);
    const ended = new Set(absence.failed.map(({ key }) => key));
    await this.#change((present) => {
      const failed = present.failed.filter(({ key }) => !ended.has(key));
      return failed.length > 0 ? { ...present, failed } : undefined;
    });
  }

  #change(change: (absence: StoredAbsence) => StoredAbsence | undefined): Promise<void> {
    return this.#storage.update([absenceKey], (found) => {
      const absence = absenceIn(found);
      return new Map(absence && [[absenceKey, change(absence)]]);
    });
  }
}
