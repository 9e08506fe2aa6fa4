/** Turns the profiles of operations into `extensions.explain`, the log and list of slow ones, and warnings of scans. */

import { inspectionLimits } from '../../common/limits/inspection.ts';
import { telemetryLimits } from '../../common/limits/telemetry.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { indexName, suggestedLine } from '../../definitions/index-names.ts';
import { idShape } from '../../replica/query/indexes/index-shape.ts';
import { isSystemCollection } from '../../replica/values/collections.ts';
import { type Explanation, Profile, type Reads } from '../../resolvers/profile.ts';
import type { Operation } from '../operation/operation-cache.ts';
import { operationText } from '../operation/operation-text.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import { OncePerShape } from './once-per-shape.ts';
import type { RunnerOptions } from './runner.ts';
import { SlowOperations } from './slow-operations.ts';

export interface ExplainerOptions extends Pick<RunnerOptions, 'schema' | 'rightsOf' | 'warns'> {
  readonly definitions: Definitions;
  readonly logger: Logger;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** An operation whose queries take so long is logged; undefined: none is. */
  readonly slowMilliseconds?: number | undefined;
}

export const asksForExplain = ({ extensions }: Pick<OperationRequest, 'extensions'>): boolean =>
  extensions?.explain === true;

const refusal = 'explain is for the admin only, as it tells of documents that others may not see: send ADMIN_SECRET';

export class Explainer {
  readonly slowest: SlowOperations;
  readonly #options: ExplainerOptions;
  readonly #slow: OncePerShape;
  readonly #scans: OncePerShape;

  constructor(options: ExplainerOptions) {
    this.#options = options;
    this.slowest = new SlowOperations(options.now);
    this.#slow = new OncePerShape(
      options.elapsed,
      telemetryLimits.slowOperationLines,
      telemetryLimits.slowOperationWindowMilliseconds,
    );
    this.#scans = new OncePerShape(options.elapsed, telemetryLimits.scanWarningLines, Number.POSITIVE_INFINITY);
  }

  /**
   * Starts an operation's profile. Only callers whom no rule limits get an explanation, because its counts would reveal
   * hidden documents.
   */
  begin(request: OperationRequest): Profile {
    const { rightsOf, elapsed } = this.#options;
    const { principal } = request;
    return new Profile(asksForExplain(request) && (!!principal.viewed || rightsOf(principal).isUnlimited), elapsed);
  }

  /** The result with the explanation that its client asked for, and with warnings. */
  shown(result: Result, profile: Profile, isAsked: boolean): Result {
    if (!isAsked && !profile.reads.some(isLargeScan)) return result;
    const scans = this.#largeScans(profile).map((reads) => this.#warningOf(reads));
    const added = isAsked && !profile.isExplained ? [refusal, ...scans] : scans;
    if (!isAsked && added.length === 0) return result;
    const warnings = [...(result.extensions?.warnings ?? []), ...added].slice(0, telemetryLimits.warnings);
    const explain = profile.isExplained && profile.reads.filter(isShown).map((reads) => this.#explanationOf(reads));
    return {
      ...result,
      extensions: { ...result.extensions, ...(warnings.length > 0 && { warnings }), ...(explain && { explain }) },
    };
  }

  /** @param wholeMilliseconds of the operation, with its waits */
  finished(operation: Operation, profile: Profile, wholeMilliseconds: number): void {
    // After a restart, all subscriptions wait for their start. They would push the slow operations off the list.
    const milliseconds = wholeMilliseconds - profile.queuedMilliseconds;
    const { schema, slowMilliseconds = Number.POSITIVE_INFINITY } = this.#options;
    this.#log(operation, profile);
    if (milliseconds < Math.min(slowMilliseconds, inspectionLimits.slowMilliseconds) || operation.isIntrospection)
      return;
    const explain = this.#slowestOf(profile);
    const plans = explain.map(shapeOf).sort().join();
    this.slowest.add({ operation: operationText(schema, operation), plans, explain, milliseconds });
  }

  /**
   * Logs a slow operation. The line has names from the operation and the definitions, and no values, which may be
   * private.
   */
  #log({ definition }: Operation, profile: Profile): void {
    const { logger, slowMilliseconds = Number.POSITIVE_INFINITY } = this.#options;
    if (!profile.reads.some(isQuery)) return;
    const operation = definition.name?.value.slice(0, telemetryLimits.loggedNameCharacters);
    for (const reads of this.#largeScans(profile)) {
      const line = this.#loggedOf(reads);
      if (this.#scans.admits(shapeOf(line))) logger.warn({ operation, ...line }, 'a query scans a large collection');
    }
    const queries = profile.reads.filter(isQuery);
    const milliseconds = queries.reduce((sum, reads) => sum + reads.milliseconds, 0);
    if (milliseconds < slowMilliseconds) return;
    const fields = this.#slowestOf(profile);
    if (!this.#slow.admits(`${operation} ${fields.map(shapeOf).sort()}`)) return;
    const kind = definition.operation;
    logger.warn({ operation, kind, milliseconds: rounded(milliseconds), fields }, 'an operation is slow');
  }

  #slowestOf({ reads }: Profile): readonly Explanation[] {
    const queries = reads.filter(isQuery).sort((a, b) => b.milliseconds - a.milliseconds);
    return queries.slice(0, telemetryLimits.slowOperationFields).map((one) => this.#loggedOf(one));
  }

  #largeScans({ reads }: Profile): readonly Reads[] {
    return this.#options.warns ? reads.filter(isLargeScan) : [];
  }

  #warningOf(reads: Reads): string {
    const { path, collection, suggestedIndex } = this.#explanationOf(reads);
    const remedy = suggestedIndex === null ? '' : `: add ${suggestedIndex} to its definition`;
    return `${path} scans the collection ${collection}${remedy}`;
  }

  #explanationOf(reads: Reads): Explanation {
    const { field, collection, lastQuery, lastScan, indexes } = reads;
    const definition = this.#options.definitions.get(collection);
    const used = indexes?.size ? [...indexes] : [idShape];
    const query = lastScan ?? lastQuery;
    return {
      path: field.path,
      collection,
      index: lastScan ? null : used.map(({ fields }) => indexName(definition, fields)).join(' and '),
      documentsRead: reads.documents,
      milliseconds: rounded(reads.milliseconds),
      suggestedIndex: (query && suggestedLine(definition, query)) ?? null,
    };
  }

  /** A client chooses the aliases of a path. */
  #loggedOf(reads: Reads): Explanation {
    const explanation = this.#explanationOf(reads);
    return { ...explanation, path: explanation.path.slice(0, telemetryLimits.loggedNameCharacters) };
  }
}

const isShown = ({ collection }: Reads): boolean => !isSystemCollection(collection);

const isQuery = (reads: Reads): boolean => reads.lastQuery !== undefined && isShown(reads);

const isLargeScan = (reads: Reads): boolean =>
  reads.lastScan !== undefined && reads.documents >= telemetryLimits.scanWarningDocuments && isShown(reads);

const shapeOf = ({ path, collection, index, suggestedIndex }: Explanation): string =>
  JSON.stringify([path, collection, index, suggestedIndex]);

const rounded = (milliseconds: number): number => Math.round(milliseconds * 100) / 100;
