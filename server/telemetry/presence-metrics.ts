/** The metrics of presence. */

import type { Registry } from 'prom-client';
import type { PresenceFigures } from '../../replica/presence/presence.ts';
import { addLabelledMetrics, type MetricRows } from './labelled-metrics.ts';

const rows: MetricRows<PresenceFigures> = [
  ['tideline_presence_rooms', 'Rooms with members or readers at this replica.', (all) => all.rooms],
  ['tideline_presence_members', 'Members of rooms that are connected to this replica.', (all) => all.ownMembers],
  ['tideline_presence_remote_members', 'Members of other replicas in rooms read here.', (all) => all.remoteMembers],
  ['tideline_presence_peers', 'Other replicas with which this one exchanges members.', (all) => all.peers],
  ['tideline_presence_messages_total', 'Messages of presence to other replicas.', (all) => all.messagesSent],
  ['tideline_presence_gaps_total', 'Times that this replica asked another for whole rooms again.', (all) => all.gaps],
  ['tideline_presence_malformed_messages_total', 'Malformed messages, dropped.', (all) => all.malformedMessages],
];

export function addPresenceMetrics(registers: Registry[], figures: () => PresenceFigures): void {
  addLabelledMetrics(registers, rows, {}, () => [figures()]);
}
