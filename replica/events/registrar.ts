/**
 * Keeps the selections of this process's sinks registered, and drops the events that are too old.
 *
 * A replica only adds and confirms its own selections. A selection that nobody confirms lapses, so replicas with
 * different definitions never undo each other's.
 */
import { TidelineError } from '../../common/errors.ts';
import { eventLimits } from '../../common/limits/sinks.ts';
import type { Logger } from '../../common/logger.ts';
import type { DocumentName } from '../crdt/delta.ts';
import { Backoff, pause, type Timers } from '../environment/timers.ts';
import type { SinkSelection } from '../events.ts';
import type { Replica } from '../replica.ts';
import { additionOf, sendCommands } from './commands.ts';
import { declarationOf, type SinkCommand, selectionOf, selects } from './sink-state.ts';
import type { StoredEvents } from './stored-events.ts';

export interface RegistrarOptions {
  readonly replica: Pick<Replica, 'begin' | 'commit' | 'status'>;
  readonly state: { readonly prefix: { readonly events: StoredEvents } };
  readonly timers: Timers;
  readonly logger: Logger;
  /** Aborted once the replica is closed. */
  readonly signal: AbortSignal;
}

const retryMilliseconds = [100, 2_000] as const;
/** After an outage, the other replicas get so many rounds to confirm their selections. */
const roundsOfGrace = 2;

export class Registrar {
  readonly #options: RegistrarOptions;
  #own: readonly Extract<SinkCommand, { kind: 'declare' }>[] = [];
  /** For so many rounds in a row, the replica was connected. */
  #connectedRounds = 0;
  #timer: Disposable | undefined;

  constructor(options: RegistrarOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', () => this.#timer?.[Symbol.dispose]());
  }

  get hasSinks(): boolean {
    return this.#own.length > 0;
  }

  async declare(selections: readonly SinkSelection[]): Promise<void> {
    const { timers, logger, signal } = this.#options;
    this.#own = selections.map((one) => ({ kind: 'declare', sink: one.name, selection: selectionOf(one) }));
    const backoff = new Backoff(retryMilliseconds);
    for (let told: string | undefined; !signal.aborted; await pause(timers, backoff.next())) {
      const missing = this.#unconfirmed();
      const problem = await this.#send(missing);
      if (problem === undefined) break;
      if (problem !== told)
        logger.warn({ sinks: missing.map(({ sink }) => sink), problem }, 'waiting to register sinks');
      told = problem;
    }
    void this.#round();
  }

  /** The own selections that the site lacks, or that nobody has confirmed lately. */
  #unconfirmed(): readonly SinkCommand[] {
    const { state, timers } = this.#options;
    return this.#own.filter(({ sink, selection }) => {
      const declaration = declarationOf(state.prefix.events.sinks.get(sink), selection);
      return declaration === undefined || timers.now() - declaration.confirmedAt > eventLimits.confirmMilliseconds;
    });
  }

  async #round(): Promise<void> {
    const { replica, timers, logger, signal } = this.#options;
    this.#connectedRounds = replica.status.connected ? this.#connectedRounds + 1 : 0;
    try {
      if (this.#connectedRounds > 0) while (await this.#upkeep());
    } catch (error) {
      logger.error({ err: error }, 'the upkeep of sinks failed');
    }
    this.#timer?.[Symbol.dispose]();
    if (!signal.aborted) this.#timer = timers.after(eventLimits.tidyMilliseconds, () => void this.#round());
  }

  /** @returns whether there may be more to drop */
  async #upkeep(): Promise<boolean> {
    const { state, timers, signal } = this.#options;
    const { events } = state.prefix;
    const sinks = this.#connectedRounds > roundsOfGrace ? [...events.sinks] : [];
    const untidy = sinks.filter(([, sink]) => events.isUntidy(sink, timers.now()));
    const tidy = untidy.map(([sink]): SinkCommand => ({ kind: 'tidy', sink }));
    // A failure is not reported: the next round tries again.
    await this.#send([...this.#unconfirmed(), ...tidy]);
    return !signal.aborted && untidy.some(([name, { oldest }]) => events.sinks.get(name)?.oldest !== oldest);
  }

  #additionsBy(command: SinkCommand): readonly DocumentName[] {
    const sink = this.#options.state.prefix.events.sinks.get(command.sink);
    if (sink === undefined || command.kind !== 'declare') return [];
    const added = command.selection.collections?.filter((collection) => !selects(sink, collection)) ?? [];
    return added.map((collection) => additionOf(command.sink, collection));
  }

  /** @returns why the site cannot take them now; undefined if they are durable */
  async #send(commands: readonly SinkCommand[]): Promise<string | undefined> {
    if (commands.length === 0) return undefined;
    const { replica } = this.#options;
    try {
      const additions = commands.flatMap((command) => this.#additionsBy(command));
      await sendCommands(replica, commands, additions);
      return undefined;
    } catch (error) {
      if (error instanceof TidelineError) return error.message;
      throw error;
    }
  }
}
