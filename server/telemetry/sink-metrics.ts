/** The metrics of each sink. */
import type { Registry } from 'prom-client';
import { addLabelledMetrics, type MetricRows } from './labelled-metrics.ts';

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

const metrics: MetricRows<SinkFigures> = [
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
  addLabelledMetrics(registers, metrics, { sink: ({ name }) => name }, sinks);
}
