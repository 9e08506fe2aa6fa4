/** The metrics of each sink. */
import { Counter, Gauge, type Registry } from 'prom-client';

export interface SinkFigures {
  readonly name: string;
  readonly state: string;
  readonly waiting: number;
  readonly lagSeconds: number;
  readonly deadLetters: number;
  readonly storedBytes: number;
  /** Of this process. The other figures are those of the site. */
  readonly here: {
    readonly isDelivering: boolean;
    readonly delivered: number;
    readonly failures: number;
    readonly missed: number;
  };
}

const metrics: readonly (readonly [name: string, help: string, read: (sink: SinkFigures) => number])[] = [
  ['tideline_sink_lag_seconds', 'The age of the oldest event that a sink has not got.', (sink) => sink.lagSeconds],
  ['tideline_sink_waiting_events', 'Events that a sink has not got.', (sink) => sink.waiting],
  ['tideline_sink_dead_letters', 'Events that a sink has given up.', (sink) => sink.deadLetters],
  ['tideline_sink_stored_bytes', 'Size of the stored events of a sink.', (sink) => sink.storedBytes],
  ['tideline_sink_paused', '1 if a sink is paused.', (sink) => Number(sink.state === 'paused')],
  ['tideline_sink_delivering', '1 if this replica delivers to a sink.', ({ here }) => Number(here.isDelivering)],
  ['tideline_sink_delivered_total', 'Events that this replica has delivered.', ({ here }) => here.delivered],
  ['tideline_sink_failures_total', 'Failed attempts of this replica to deliver.', ({ here }) => here.failures],
  ['tideline_sink_missed_total', 'Events that were dropped before their delivery.', ({ here }) => here.missed],
];

export function addSinkMetrics(registers: Registry[], sinks: () => readonly SinkFigures[]): void {
  for (const [name, help, read] of metrics) {
    const configuration = { name, help, labelNames: ['sink'], registers, collect };
    const metric = name.endsWith('_total') ? new Counter(configuration) : new Gauge(configuration);
    function collect(): void {
      metric.reset();
      for (const sink of sinks()) metric.inc({ sink: sink.name }, read(sink));
    }
  }
}
