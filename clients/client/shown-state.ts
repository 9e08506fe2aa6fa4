/** V4. What a tab shows: the confirmed rows, with the operations that these do not include replayed on top. */
import type { FormattedExecutionResult, GraphQLFormattedError } from 'graphql';
import { Engine, type OptimisticFunctions } from '../../device/engine.ts';
import type {
  LocalAnswer,
  LocalEngine,
  LocalRequest,
  QueuedOperation,
  RowUpdate,
  Uncovered,
} from '../../device/engine-types.ts';
import { temporaryErrors } from '../connection/request-error.ts';
import { nothingSeen, type OutboxWrite } from '../outbox/outbox-write.ts';
import { inOrder } from '../outbox/write-queue.ts';
import type { HashedManifest } from '../sync/batch.ts';
import type { ConfirmedCopy } from './confirmed-copy.ts';
import { type OperationWrite, operationIn } from './operation-queue.ts';
import { documentOf } from './requests.ts';
import { RowAttachments } from './row-attachments.ts';
import type { KeyedScope } from './scopes.ts';

export const neverSynced: Uncovered = {
  kind: 'uncovered',
  offline: { errors: temporaryErrors('NOT_SYNCED', 'this device has never synced for this user: go online once') },
};

/** How graphql-js 16 and 17 say that the schema lacks a name. A sync mends no wrong value. */
const unknownName = /^Cannot query field|^Unknown (argument|directive)|not defined by type|unknown field|not exist in/;

/** For a result that the device gives offline: an updated app may know a newer schema than the device. */
export function withSchemaHint(result: FormattedExecutionResult): FormattedExecutionResult {
  const lacksName = ({ message, extensions }: GraphQLFormattedError) =>
    (extensions?.code === 'GRAPHQL_VALIDATION_FAILED' || message.startsWith('Variable "$')) &&
    unknownName.test(message);
  const hint = ' The device has the schema of its last sync: if the app is newer, go online once.';
  const errors = result.errors?.map((error) =>
    lacksName(error) ? { ...error, message: error.message + hint } : error,
  );
  return errors ? { ...result, errors } : result;
}

interface LocalWatch {
  readonly request: LocalRequest;
  readonly listener: (answer: LocalAnswer) => void;
  stop?: (() => void) | undefined;
}

function operationOf(write: OperationWrite): QueuedOperation {
  const { query, operationName, variables, extensions } = operationIn(write);
  const causality = write.request?.causality;
  return {
    document: documentOf(query),
    operationName,
    variables,
    writtenAt: Math.floor(causality?.writtenAt ?? write.made.last),
    basedOn: causality?.basedOn,
    files: write.files,
    ...extensions.device,
  };
}

export class ShownState {
  /** Undefined until the device has a manifest. */
  engine: LocalEngine | undefined;
  /** W9. The token of the rows that are shown. */
  basedOn: string = nothingSeen;
  scopes: readonly KeyedScope[] = [];
  readonly #optimistic: OptimisticFunctions;
  readonly #attachments = new RowAttachments();
  readonly #watches = new Set<LocalWatch>();
  #manifestHash: string | undefined;
  /** By key, in order. */
  #operations = new Map<string, QueuedOperation>();

  constructor(optimistic: OptimisticFunctions) {
    this.#optimistic = optimistic;
  }

  get operationCount(): number {
    return this.#operations.size;
  }

  /** @param writes those that the copy does not include @returns the confirmed rows that have changed */
  show(copy: ConfirmedCopy, writes: readonly OutboxWrite[]): readonly RowUpdate[] {
    const known = this.#operations;
    const sorted = [...writes].sort(inOrder);
    this.#operations = new Map(sorted.map((write) => [write.key, known.get(write.key) ?? operationOf(write)]));
    this.basedOn = copy.basedOn ?? nothingSeen;
    const isNew = this.#adopt(copy.manifest);
    const { scopes } = copy;
    const areSame = scopes.length === this.scopes.length && scopes.every((one, at) => one === this.scopes[at]);
    this.scopes = scopes;
    const operations = [...this.#operations.values()];
    const changed = this.engine ? [...copy.takeChanges(isNew)] : [];
    const rows = changed.concat(this.#attachments.changesBy(changed, isNew));
    this.engine?.update({ rows, operations, ...((isNew || !areSame) && { scopes }) });
    if (isNew) for (const watch of [...this.#watches]) this.#start(watch);
    return rows;
  }

  add(write: OutboxWrite): void {
    this.#operations.set(write.key, operationOf(write));
    this.engine?.update({ operations: [...this.#operations.values()] });
  }

  /** For an operation that will never count. */
  remove(key: string): void {
    if (this.#operations.delete(key)) this.engine?.update({ operations: [...this.#operations.values()] });
  }

  /** @see LocalEngine.watch */
  watch(request: LocalRequest, listener: (answer: LocalAnswer) => void, ended: AbortSignal): void {
    const watch: LocalWatch = { request, listener };
    this.#watches.add(watch);
    ended.addEventListener('abort', () => {
      this.#watches.delete(watch);
      watch.stop?.();
    });
    if (this.engine === undefined) listener(neverSynced);
    else this.#start(watch);
  }

  #adopt(hashed: HashedManifest | undefined): boolean {
    if (hashed === undefined || hashed.hash === this.#manifestHash) return false;
    this.engine = new Engine(hashed.manifest, this.#optimistic);
    this.#manifestHash = hashed.hash;
    return true;
  }

  #start(watch: LocalWatch): void {
    if (!this.#watches.has(watch)) return;
    watch.stop = this.engine?.watch(watch.request, watch.listener);
    // The listener may have ended its own watch.
    if (!this.#watches.has(watch)) watch.stop?.();
  }
}
