/** The queries and watches of a session: it wires their reads to `autoSync`, the kept values and the warnings. */
import { anySignal } from '../../connection/signals.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { Inspection } from '../api/inspection.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { ChunkLoader } from '../session/chunk-loader.ts';
import type { CheckedOptions } from '../session/options.ts';
import type { Session } from '../session/session.ts';
import { partOf } from '../storage/user-storage.ts';
import { KeptValues } from '../values/kept-values.ts';
import { StoredValues } from '../values/stored-values.ts';
import { runFreshQuery, runFreshWatch } from './fresh-reads.ts';
import type { ReadContext, Watch } from './reads.ts';
import { Warnings } from './warnings.ts';

export class Queries implements ReadContext {
  readonly session: Session;
  readonly kept: KeptValues | undefined;
  readonly warnings: Warnings;
  readonly #chunk: ChunkLoader;
  readonly #stored: StoredValues;
  readonly #defaults: CheckedOptions;
  readonly #watched = new Set<ClientRequest>();

  constructor(session: Session, chunk: ChunkLoader, storage: DeviceStorage, device: string, defaults: CheckedOptions) {
    const { autoSync, user } = session;
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([(autoSync ?? session).signal]);
    const heard = (keys: readonly string[]) => (this.kept ? this.kept.heard(keys) : this.wake());
    this.session = session;
    this.warnings = new Warnings(session, chunk);
    this.#chunk = chunk;
    this.#defaults = defaults;
    this.#stored = new StoredValues(partOf(storage, user), device, signal, heard);
    const reads = { mounted: this.#watched, unstorable: (one: ClientRequest) => this.warnings.unstorable(one) };
    this.kept = autoSync && new KeptValues(session, autoSync, this.#stored, reads);
  }

  /** @param opening of the session, which loads the kept queries */
  async open(opening: Promise<void>): Promise<void> {
    await Promise.all([this.#stored.load(), opening]);
    this.kept?.open();
    this.wake();
  }

  /** Call it before the session closes, and after an eviction. */
  async saved(): Promise<void> {
    await this.kept?.save().catch(() => undefined);
  }

  /** The store or the lead may have changed. */
  wake(): void {
    this.warnings.checkScopes();
    this.kept?.wake();
    if (this.kept || !this.session.reader) return;
    // V90. Without `autoSync`, nothing would drop the values that another client has stored.
    this.#stored.clear();
    void this.#stored.save().catch(() => undefined);
  }

  run(request: ClientRequest): Promise<Result> {
    const release = this.session.autoSync?.use(request);
    return runFreshQuery(this, this.#withDefaults(request)).finally(() => release?.());
  }

  watch(watch: Watch, signal: AbortSignal): void {
    const request = this.#withDefaults(watch.request);
    const release = this.session.autoSync?.use(watch.request);
    this.#watched.add(request);
    this.kept?.wake();
    signal.addEventListener('abort', () => {
      this.#watched.delete(request);
      release?.();
      this.kept?.wake();
    });
    runFreshWatch(this, { ...watch, request }, signal);
  }

  async inspect(): Promise<Inspection> {
    const { diagnostics } = await this.#chunk.load();
    return await diagnostics.inspect(this.session, [...this.#watched]);
  }

  #withDefaults(request: ClientRequest): ClientRequest {
    const allowsPartial = request.allowsPartial ?? this.#defaults.allowsPartial;
    return { ...request, allowsPartial, takesHoles: allowsPartial || this.#defaults.takesHoles };
  }
}
