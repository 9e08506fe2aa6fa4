/** The sinks of the definitions at this replica. */
import { ConfigurationError, StoreUnavailableError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { SinkSelection } from '../../replica/events.ts';
import { historySelection } from '../../replica/versions.ts';
import type { Environment } from '../config/kinds.ts';
import type { Jobs } from '../jobs/jobs.ts';
import type { JobAccess } from '../jobs/tools.ts';
import type { SinkSpans } from '../telemetry/tracing/sink-spans.ts';
import { causesByAuthor, handlerReceiver } from './handler.ts';
import { removeLeftovers } from './leftovers.ts';
import { Sink, type SinkOptions } from './sink.ts';
import { tracedReceiver } from './traced-receiver.ts';
import { type Endpoint, readEndpoint, webhookReceiver } from './webhook.ts';

/** By the name of their webhook. */
export type Endpoints = ReadonlyMap<string, Endpoint>;

/** @throws {ConfigurationError} lists each variable that is missing or wrong */
export function readEndpoints({ sinks = [] }: Definitions, environment: Environment): Endpoints {
  const faults: string[] = [];
  const endpoints = new Map<string, Endpoint>();
  for (const { name, target } of sinks) {
    const endpoint = target?.kind === 'webhook' ? readEndpoint(name, target, environment, faults) : undefined;
    if (endpoint !== undefined) endpoints.set(name, endpoint);
  }
  if (faults.length > 0) throw new ConfigurationError(faults);
  return endpoints;
}

export interface SinksOptions extends Omit<SinkOptions, 'causes'> {
  readonly jobs: Jobs;
  readonly access: JobAccess;
  readonly endpoints: Endpoints;
  /** Undefined if tracing is off. */
  readonly spans: SinkSpans | undefined;
}

export class Sinks {
  readonly #options: SinksOptions;
  readonly #all: readonly Sink[];
  readonly #selections: readonly SinkSelection[];
  #isRegistered = false;

  constructor(options: SinksOptions) {
    const { sinks = [], history } = options.definitions;
    const causes = causesByAuthor(sinks);
    this.#options = options;
    this.#all = sinks.map((definition) => new Sink(definition, { ...options, causes }));
    this.#selections = [
      ...this.#all.map(({ selection }) => selection),
      ...(history ? [historySelection(history)] : []),
    ];
  }

  get(name: string): Sink | undefined {
    return this.#all.find(({ definition }) => definition.name === name);
  }

  /** The events that this process has delivered. */
  get delivered(): number {
    return this.#all.reduce((sum, sink) => sum + sink.delivered, 0);
  }

  /** One for each sink that pushes, and one that removes leftovers. */
  get jobCount(): number {
    return this.#all.filter(({ definition }) => definition.target !== undefined).length + 1;
  }

  /** Empty until the replica is ready. */
  statuses() {
    return this.#options.replica.status.ready ? this.#all.map((sink) => sink.status()) : [];
  }

  /** Call it once the replica is ready. Resolves once its writes make events. */
  async start(): Promise<void> {
    await this.#options.replica.events.declare(this.#selections);
    this.#isRegistered = true;
    for (const sink of this.#all) this.#run(sink);
    this.#options.jobs.runHere((signal) => removeLeftovers(this.#options, signal));
  }

  /** @throws {StoreUnavailableError} a write would be missed by a sink */
  checkRegistered(): void {
    if (this.#isRegistered || this.#selections.length === 0 || !this.#options.replica.status.ready) return;
    throw new StoreUnavailableError('the history or new sinks are being registered: try again in a moment');
  }

  #run(sink: Sink): void {
    const { jobs, access, endpoints, spans } = this.#options;
    const { name, target } = sink.definition;
    if (target === undefined) return;
    const receiverOf = () => {
      if (target.kind === 'sink') return handlerReceiver(sink.definition, target, access);
      const endpoint = endpoints.get(name);
      invariant(endpoint !== undefined, 'a server does not start without the endpoints of its webhooks');
      return webhookReceiver(endpoint, target, this.#options);
    };
    const receiver = spans ? tracedReceiver(receiverOf(), target.kind, name, spans) : receiverOf();
    jobs.run(`sink:${name}`, (signal) => sink.deliver(target, receiver, signal));
  }
}
