/**
 * The language of sinks, which get the changes of documents after the commit: docs/guide/after-the-commit.md.
 * The functions only create plain data; definitions/sinks.ts checks it.
 */
import type { DocumentOf, Sources } from './document-types.ts';
import type { JobTools } from './job-tools.ts';
import type { Grant } from './rule-language.ts';
import type { RunsAt } from './runs-at.ts';
import type { Writer } from './tool-types.ts';

/** Ties a sink to the collections of its file; no value has it. */
declare const collectionsOf: unique symbol;

/** What one transaction did to one document. */
export type SinkChange<Collections extends Sources = Sources, Names extends keyof Collections = keyof Collections> = {
  readonly [Name in Names]: {
    readonly collection: Name;
    readonly id: string;
    readonly kind: 'created' | 'updated' | 'removed';
    /** The keypaths that were written, such as `title` or `address.city`. */
    readonly paths: readonly string[];
    /**
     * The document just before the transaction, if the sink asks for it; null if there was none. A user who pulls the
     * events gets it only under the rule `access.history`.
     */
    readonly before?: DocumentOf<Collections[Name]> | null;
    /** The document just after the transaction; null if it was removed. */
    readonly after: DocumentOf<Collections[Name]> | null;
    /** The event is too large, so `before` and `after` are null, and paths may be missing: read the document. */
    readonly valuesLeftOut?: true;
    /** The document was erased: delete your copies of it. The change has no values, and passes every `filter`. */
    readonly erased?: true;
  };
}[Names];

/** What one transaction did to the collections of a sink. */
export interface SinkEvent<Collections extends Sources = Sources, Names extends keyof Collections = keyof Collections> {
  /** The same in each delivery of the event. */
  readonly id: string;
  /** Of the commit: `2026-02-28T11:00:00.000Z`. */
  readonly time: string;
  /** Who wrote; null if the writer has no subject, as the admin. */
  readonly subject: string | null;
  readonly changes: readonly SinkChange<Collections, Names>[];
  /** Set for an undo: the `id` of the event that it takes back. A `created` document is then not new. */
  readonly undoes?: string;
  /** Set if this event has no changes, and stands for so many events that are not stored any more. */
  readonly gap?: number;
}

interface Selection<Collections extends Sources, Names extends keyof Collections> {
  readonly collections: readonly Names[];
  /** Whether changes have the document as it was before. */
  readonly before?: boolean | undefined;
  /** Keeps the changes for which it returns true. An event without changes is left out. Must not have effects. */
  readonly filter?: ((change: SinkChange<Collections, NoInfer<Names>>) => boolean) | undefined;
  /** The sink sees and writes only what the rules allow this role. By default, it has the rights of the admin. */
  readonly role?: string | undefined;
  /** Those who may pull the events from `/events/<sink>`, as far as the rules allow. By default, the admin. */
  readonly read?: Grant | undefined;
  /** The linked sites that have the sink. By default `hub`, and for a feed `everywhere`. */
  readonly runsAt?: RunsAt | undefined;
  /** How long delivered events stay, for replays and readers. 24 by default. */
  readonly keepHours?: number | undefined;
  /** Past this size of stored events the oldest are dropped, delivered or not. 256 by default. */
  readonly keepMebibytes?: number | undefined;
}

interface Delivery {
  /** An event that has failed so many times becomes a dead letter. By default, it blocks the sink until it succeeds. */
  readonly deadLetterAfter?: number | undefined;
  /** An attempt that takes longer has failed. 30 by default. */
  readonly timeoutSeconds?: number | undefined;
}

/** The events of a batch may come again in another batch, so each transaction needs a name, such as an event's id. */
interface BatchTools<Collections extends Sources> extends Omit<JobTools<Collections>, 'transaction'> {
  transaction<Result>(run: (writer: Writer<Collections>) => Result, name: string): Promise<Result | undefined>;
}

interface Handlers<Collections extends Sources, Names extends keyof Collections> {
  /** Gets each event, at least once. If it throws, it gets the event again. */
  handle?(event: SinkEvent<Collections, Names>, tools: JobTools<Collections>): unknown;
  /** In the place of `handle`: gets the events that are waiting, up to `batch`. */
  handleBatch?(events: readonly SinkEvent<Collections, Names>[], tools: BatchTools<Collections>): unknown;
  /** The most events for one call of `handleBatch`. 100 by default. */
  readonly batch?: number | undefined;
}

interface Endpoint {
  /** The name of the environment variable that has the URL. */
  readonly urlFrom: string;
  /** The name of the environment variable that has the secret, `whsec_…`; or two, with a space between them. */
  readonly secretFrom: string;
  /** The most events in one request, whose body is then `{ "events": […] }`. By default, the body is one event. */
  readonly batch?: number | undefined;
  /** The largest body of a batch. An event that is larger goes alone. */
  readonly batchKibibytes?: number | undefined;
}

export interface SinkSource<Collections extends Sources = Sources> {
  readonly kind: 'sink' | 'webhook' | 'feed';
  readonly options: unknown;
  /** A method, so that a sink that was made without these types fits, too. */
  [collectionsOf]?(collections: Collections): void;
}

/** Calls a function of yours with each event, at one replica. */
export const sink = <Collections extends Sources, Names extends keyof Collections>(
  options: Selection<Collections, Names> & Delivery & Handlers<Collections, NoInfer<Names>>,
): SinkSource<Collections> => ({ kind: 'sink', options });

/** Sends each event to a URL, signed by the rules of Standard Webhooks. */
export const webhook = <Collections extends Sources, Names extends keyof Collections>(
  options: Selection<Collections, Names> & Delivery & Endpoint,
): SinkSource<Collections> => ({ kind: 'webhook', options });

/** Only keeps the events, for readers who pull them from `/events/<sink>`. */
export const feed = <Collections extends Sources, Names extends keyof Collections>(
  options: Selection<Collections, Names>,
): SinkSource<Collections> => ({ kind: 'feed', options });
