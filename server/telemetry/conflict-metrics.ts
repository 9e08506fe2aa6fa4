/** The number of documents with conflicts, which the index of each collection knows without reading any. */
import type { Registry } from 'prom-client';
import { telemetryLimits } from '../../common/limits/telemetry.ts';
import { conflictsIndexOf } from '../../definitions/conflicts.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Replica } from '../../replica/replica.ts';
import { addLabelledMetrics, type MetricRows } from './labelled-metrics.ts';

interface Count {
  readonly collection: string;
  readonly documents: number;
}

const rows: MetricRows<Count> = [
  [
    'tideline_conflicts',
    'Documents with conflicts, remnants, and documents with two creators.',
    (one) => one.documents,
  ],
];

export function addConflictMetrics(registers: Registry[], replica: Replica, definitions: Definitions): void {
  addLabelledMetrics(registers, rows, { collection: (one) => one.collection }, () => counts(replica, definitions));
}

/** Collections without conflicts have no time series. */
function counts(replica: Replica, definitions: Definitions): readonly Count[] {
  if (!replica.status.ready) return [];
  const view = replica.read();
  try {
    const found = [...view.collections()].flatMap((collection) => {
      const documents = view.index(collection, conflictsIndexOf(definitions.get(collection)))?.length;
      return documents ? [{ collection, documents }] : [];
    });
    return found.sort((a, b) => b.documents - a.documents).slice(0, telemetryLimits.conflictSeries);
  } finally {
    view.close();
  }
}
