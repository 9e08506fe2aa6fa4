/** Gathers what the parts of a server know of themselves. Only the samples of its activity are taken unasked. */
import type { GraphQLSchema } from 'graphql';
import { inspectionLimits } from '../../common/limits/inspection.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { indexName } from '../../definitions/index-names.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { type FormatRange, readableFormats } from '../../replica/log/formats.ts';
import { isIdPath } from '../../replica/query/filters/fields.ts';
import { mergeTestAt } from '../../replica/query/filters/merge-paths.ts';
import type { IndexField } from '../../replica/query/indexes/index-fields.ts';
import { describeAddress, parseRedisUrl } from '../../replica/redis/connection/address.ts';
import type { Replica } from '../../replica/replica.ts';
import type { PeerStatus } from '../../replica/status.ts';
import type {
  BackupReport,
  Finding,
  Inspection,
  NamedIndex,
  ScheduleReport,
  SiteMember,
} from '../../resolvers/inspection.ts';
import type { Links } from '../../resolvers/link-status.ts';
import type { Environment } from '../config/kinds.ts';
import { Reports, type ReportsOptions } from '../erasure/reports.ts';
import type { Execution } from '../execution/execution.ts';
import { examplesOf } from '../graphiql/collection-examples.ts';
import type { Sinks } from '../sinks/sinks.ts';
import { withCutOff } from '../telemetry/health.ts';
import { Activity } from './activity.ts';
import { judgeBackups } from './backup-findings.ts';
import { diagnoseBlobStore } from './blob-store-findings.ts';
import type { Deprecations } from './deprecations.ts';
import { diagnose, type Examined, judgeReplica } from './diagnosis.ts';
import { advice } from './findings.ts';
import { judgeHistory } from './history-findings.ts';
import { IncompleteDocuments } from './incomplete-findings.ts';
import { judgeDuplicates, judgeLinks } from './link-findings.ts';
import { mutationFindingsInRuns, mutationFindingsInTexts } from './mutation-findings.ts';
import { openSubscriptions } from './open-subscriptions.ts';
import { release } from './release.ts';
import { SiteFailures, type SiteFailuresOptions } from './site-failures.ts';

export interface InspectorOptions extends SiteFailuresOptions {
  readonly configuration: Examined;
  readonly definitions: Definitions;
  readonly schema: GraphQLSchema;
  readonly environment?: Environment;
  readonly replica: Replica;
  readonly reads?: FormatRange;
  readonly timers: Timers;
  readonly elapsed: () => number;
  readonly execution: Execution;
  readonly deprecations: Deprecations;
  readonly sinks: Sinks;
  readonly links: Links;
  readonly cutOff: { readonly problem: string | undefined } | undefined;
  readonly sharedAddress: { readonly problem: string | undefined } | undefined;
  readonly collector: ReportsOptions['collector'];
  readonly schedules: () => readonly ScheduleReport[];
  readonly backups: { readonly report: () => BackupReport | undefined };
}

export class Inspector implements Inspection, Disposable {
  readonly erasures: Reports;
  readonly #options: InspectorOptions;
  readonly #activity: Activity;
  readonly #failures: SiteFailures;
  readonly #incomplete: IncompleteDocuments;
  /** Those who ask meanwhile share it, and its connection to Redis. */
  #diagnosis: Promise<readonly Finding[]> | undefined;

  constructor(options: InspectorOptions) {
    const { replica, execution, sinks, timers, elapsed } = options;
    const totals = () => {
      const { transactionsCommitted: commits, transactionsApplied: transactions } = replica.counters;
      return { commits, transactions, liveEvents: execution.subscriptions.offeredEvents, sinkEvents: sinks.delivered };
    };
    this.#options = options;
    this.erasures = new Reports(options);
    this.#activity = new Activity({ timers, elapsed, totals });
    this.#failures = new SiteFailures(options);
    this.#incomplete = new IncompleteDocuments(replica, options.definitions, options.logger);
    this.#activity.watch(() => {
      this.#failures.answer();
      this.#incomplete.warnOnce();
    });
  }

  /** Call it for each query and mutation. */
  answered(milliseconds: number): void {
    this.#activity.answered(milliseconds);
  }

  [Symbol.dispose](): void {
    this.#activity[Symbol.dispose]();
  }

  get place(): string {
    const { redisUrl, dataFolder = '' } = this.#options.configuration;
    return redisUrl === undefined ? dataFolder : describeAddress(parseRedisUrl(redisUrl));
  }

  get siteFormat(): number {
    return this.#options.replica.siteFormat;
  }

  get problem(): string | undefined {
    const { problem, diskProblem } = this.#options.replica.status;
    return withCutOff(this.#options.cutOff?.problem, problem ?? diskProblem);
  }

  get links(): Links {
    return this.#options.links;
  }

  members(): readonly SiteMember[] {
    const { replica, reads = readableFormats, timers } = this.#options;
    const { id, connected, version, unsent, peers, silentPeers } = replica.status;
    const now = timers.now();
    const [head] = version;
    const leads = peers
      .flatMap((peer) => peer.version)
      .map((at) => (at.log === head?.log ? at.position - head.position : 0));
    const behindBy = Math.max(0, ...leads);
    const own = {
      id,
      version,
      unsent,
      release,
      reads,
      behindBy,
      behindWhenSeen: behindBy,
      lastSeenAtMilliseconds: now,
    };
    const isHeard = (peer: PeerStatus) => now - peer.lastSeenAtMilliseconds <= inspectionLimits.silenceMilliseconds;
    const others = [
      ...peers.map((peer) => memberOf(peer, isHeard(peer) ? 'CONNECTED' : 'SILENT')),
      ...silentPeers.map((peer) => memberOf(peer, 'SILENT')),
    ];
    return [memberOf(own, connected ? 'CONNECTED' : 'CUT_OFF'), ...others.sort((a, b) => (a.id < b.id ? -1 : 1))];
  }

  activity() {
    return this.#activity.samples;
  }

  watch(sampled: () => void): Disposable {
    return this.#activity.watch(sampled);
  }

  slowOperations() {
    return this.#options.execution.slowOperations;
  }

  subscriptions() {
    const { execution, schema } = this.#options;
    return openSubscriptions(execution.subscriptions.topics(), schema);
  }

  /** Other collections have only the indexes that all have, and clients choose their number. */
  *indexes(): Steps<readonly NamedIndex[]> {
    const { replica, definitions } = this.#options;
    const found: NamedIndex[] = [];
    for (const definition of definitions.collections) {
      for (const index of replica.indexStatuses(definition.name))
        found.push({ ...index, name: indexName(definition, index.fields), isBuiltIn: index.fields.every(isBuiltIn) });
      yield;
    }
    return found;
  }

  sinks() {
    return this.#options.sinks.statuses();
  }

  schedules() {
    return this.#options.schedules();
  }

  backups() {
    return this.#options.backups.report();
  }

  deprecations() {
    return this.#options.deprecations.list();
  }

  failures() {
    return this.#failures.list(this.members());
  }

  examples(collection: string) {
    const { schema, definitions, replica } = this.#options;
    using reader = replica.read();
    return examplesOf({ schema, collection, definition: definitions.get(collection), reader });
  }

  async findings(): Promise<readonly Finding[]> {
    const { configuration, definitions, schema, environment = {}, replica, timers } = this.#options;
    this.#diagnosis ??= diagnose(configuration, definitions, environment).finally(() => {
      this.#diagnosis = undefined;
    });
    const found = await this.#diagnosis;
    const { status } = replica;
    const peers = status.peers.map(({ id, behindWhenSeen }) => ({ id, behindBy: behindWhenSeen }));
    return [
      ...found,
      ...mutationFindingsInTexts(schema, definitions),
      ...judgeReplica({ ...status, peers, problem: this.problem }, timers.now()),
      ...(await this.documentFindings()),
      ...(await this.linkFindings()),
    ];
  }

  async documentFindings(): Promise<readonly Finding[]> {
    const { replica, definitions, schema, timers } = this.#options;
    const history = definitions.history && replica.status.ready ? replica.versions.status() : undefined;
    const erasures = replica.status.ready ? await this.erasures.findings() : [];
    const files = await diagnoseBlobStore(this.#options.configuration.blobStore);
    const addressProblem = this.#options.sharedAddress?.problem;
    return [
      ...this.#incomplete.findings(),
      ...judgeHistory(history, timers.now()),
      ...erasures,
      ...files,
      ...judgeBackups(this.backups()),
      ...mutationFindingsInRuns(schema, definitions),
      ...(addressProblem === undefined ? [] : [advice(addressProblem)]),
    ];
  }

  async linkFindings(): Promise<readonly Finding[]> {
    const { links, timers, definitions } = this.#options;
    const refusedCount = await links.refusedCount();
    const takesSpokes = definitions.spokes !== undefined;
    const judged = { hub: links.hub(), spokes: links.spokes(), refusedCount, takesSpokes };
    return [...judgeLinks(judged, timers.now()), ...judgeDuplicates(links.duplicates())];
  }
}

const isBuiltIn = (field: IndexField): boolean =>
  field.kind !== 'words' &&
  (field.kind === 'incomplete' || isIdPath(field.path) || mergeTestAt(field.path) !== undefined);

const memberOf = ({ version, behindWhenSeen, ...peer }: PeerStatus, state: SiteMember['state']): SiteMember => ({
  ...peer,
  state,
  // A heartbeat is up to a second old: by `behindBy`, every replica of a busy site would seem to lag.
  behindBy: state === 'SILENT' ? peer.behindBy : behindWhenSeen,
  position: version[0]?.position,
});
