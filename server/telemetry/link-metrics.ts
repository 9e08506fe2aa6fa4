/** The metrics of a site's links. All its replicas report the same. */
import { Gauge, type Registry } from 'prom-client';
import { linkStatusLimits } from '../../common/limits/linked-sites.ts';
import {
  backlogShare,
  type HubLinkStatus,
  type LinkStatus,
  type Links,
  linkStates,
  type SpokeLinkStatus,
} from '../../resolvers/link-status.ts';
import { addLabelledMetrics, type MetricRows } from './labelled-metrics.ts';

const ofLinks: MetricRows<LinkStatus & { readonly backlog?: number | undefined }> = [
  ['tideline_link_up', '1 unless the link is offline.', ({ state }) => Number(state !== 'OFFLINE')],
  [
    'tideline_link_paused',
    '1 if the link waits for writes that the hub has lost.',
    ({ state }) => Number(state === 'PAUSED'),
  ],
  ['tideline_link_lag_seconds', 'How long the sites of the link have differed.', (link) => link.lagSeconds],
  ['tideline_link_backlog_transactions', 'Transactions of the spoke that wait for the hub.', (link) => link.backlog],
  [
    'tideline_link_clock_ahead_seconds',
    "By how much the spoke's clock is ahead of the hub's.",
    (link) => link.clockAheadSeconds,
  ],
  [
    'tideline_link_token_expiry_seconds',
    "When the spoke's token expires, since 1970.",
    ({ tokenExpiresAtMilliseconds: expiry }) => expiry && expiry / 1_000,
  ],
];

const atSpoke: MetricRows<HubLinkStatus> = [
  ['tideline_link_backlog_bytes', 'Size of the transactions that wait for the hub.', (hub) => hub.backlogBytes],
  ['tideline_link_waiting_attachments', 'Attachments whose bytes the hub waits for.', (hub) => hub.waitingAttachments],
  ['tideline_link_backlog_ratio', 'The share of its limit that the backlog has reached.', backlogShare],
  [
    'tideline_link_differences',
    'Documents that differed without a reason at the last comparison.',
    (hub) => hub.differences,
  ],
];

const atHub: MetricRows<SpokeLinkStatus> = [
  ['tideline_link_waiting_documents', 'Documents that wait for the spoke.', (spoke) => spoke.waitingDocuments],
];

export function addLinkMetrics(registers: Registry[], links: Links): void {
  // All metrics of a scrape are collected in one turn, and so share one reading of the records.
  let read: { readonly hubs: readonly HubLinkStatus[]; readonly spokes: readonly SpokeLinkStatus[] } | undefined;
  const now = () => {
    if (read === undefined) {
      const hub = links.hub();
      read = { hubs: hub ? [hub] : [], spokes: links.spokes() };
      queueMicrotask(() => {
        read = undefined;
      });
    }
    return read;
  };
  const labels = { spoke: ({ name }: LinkStatus) => name };
  const shownSpokes = () => furthestBehind(now().spokes);
  addLabelledMetrics(registers, ofLinks, labels, () => [...now().hubs, ...shownSpokes()]);
  addLabelledMetrics(registers, atSpoke, labels, () => now().hubs);
  addLabelledMetrics(registers, atHub, labels, shownSpokes);
  addLabelledMetrics(
    registers,
    [
      [
        'tideline_spokes',
        'The spokes of this hub, by state.',
        (state) => now().spokes.filter((one) => one.state === state).length,
      ],
    ],
    { state: (state: string) => state.toLowerCase() },
    () => (now().spokes.length > 0 ? linkStates : []),
  );
  new Gauge({
    name: 'tideline_refused_writes',
    help: 'Writes of spokes that the hub has refused, and that nobody has dismissed here.',
    registers,
    async collect() {
      this.set(await links.refusedCount());
    },
  });
}

/** The others count only in `tideline_spokes`. Equals stay in the order of their names. */
const furthestBehind = (spokes: readonly SpokeLinkStatus[]): readonly SpokeLinkStatus[] =>
  spokes.toSorted((a, b) => b.lagSeconds - a.lagSeconds).slice(0, linkStatusLimits.spokeSeries);
