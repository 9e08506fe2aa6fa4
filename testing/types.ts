/** The public types of the test site. */
import type { GraphQLFormattedError } from 'graphql';
import type { Client, ClientOptions, Document, OperationOptions } from '../clients/client/api/types.ts';
import type { Logger } from '../common/logger.ts';
import type { CollectionSources, SiteOptions } from '../definitions/language.ts';
import type { SettingOptions } from '../server/config/option-types.ts';
import type { Authenticate } from '../server/identity/settings.ts';

type Fields = Record<string, unknown>;

/** A date, its ISO 8601 text, or milliseconds since 1970. */
export type Instant = Date | string | number;

export type Duration = Readonly<Partial<Record<'days' | 'hours' | 'minutes' | 'seconds' | 'milliseconds', number>>>;

/** The settings that reach nothing outside the test. */
export const settingNames = [
  'trustedDocuments',
  'trustedDocumentsOnly',
  'trustedCollections',
  'introspection',
  'maxUploadBytes',
  'clientCostPerMinute',
  'clientUploadBytesPerDay',
  'jwtIssuer',
  'jwtAudience',
  'jwtRequiredClaims',
  'jwtSubjectClaim',
  'jwtBearerOptional',
  'jwtRolesClaim',
] as const;

export interface TestSiteOptions<Collections = CollectionSources> {
  /** What `defineCollections` returns. */
  readonly collections: Collections;
  /** As for `createTideline`. With that of `tideline/better-auth`, Better Auth uses this site. */
  readonly authenticate?: Authenticate | undefined;
  /** Replaces the site option `history` of the definitions, also after a deploy. */
  readonly history?: SiteOptions['history'];
  /** The time at which the clock starts. By default, the present. */
  readonly now?: Instant | undefined;
  readonly settings?: Pick<SettingOptions, (typeof settingNames)[number]> | undefined;
  /** The variables that webhooks name. A webhook whose URL is not here sends nothing. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** Gets the whole log. By default, only unexpected failures of requests go to `console.error`. */
  readonly logger?: Logger | undefined;
}

export interface UserOptions {
  readonly roles?: readonly string[] | undefined;
  readonly claims?: Readonly<Fields> | undefined;
}

export interface TestResult<Data = Fields> {
  readonly data?: Data | null | undefined;
  readonly errors?: readonly GraphQLFormattedError[] | undefined;
  readonly extensions?: Readonly<Fields> | undefined;
}

export interface TestUser<Collections = CollectionSources> {
  /** Runs a query or mutation at the server. Errors are in the result. */
  execute<Data = Fields, Variables = Fields>(
    document: Document<Data, Variables>,
    variables?: NoInfer<Variables>,
    options?: Pick<OperationOptions, 'operationName'>,
  ): Promise<TestResult<Data>>;
  /** Sends an HTTP request with the user's token. @param url a path such as `/attachments`, or a URL of the site */
  fetch(url: string | URL, init?: RequestInit): Promise<Response>;
  /** Resolves with a new device of this user, once that has loaded its scopes. */
  device<Shown = Collections>(options?: DeviceOptions<NoInfer<Shown>>): Promise<TestDevice<Shown>>;
}

export type DeviceOptions<Collections = CollectionSources> = Omit<
  ClientOptions<Collections>,
  'url' | 'accessToken' | 'fetch' | 'webSocketImpl'
>;

export interface TestDevice<Collections = CollectionSources> {
  /** The real client. After `restart`, it is another one. */
  readonly client: Client<Collections>;
  readonly execute: Client<Collections>['execute'];
  /** Cuts the device's connections, and fails its requests from now on. */
  goOffline(): Promise<void>;
  /** Resolves as `synced` does. */
  goOnline(): Promise<void>;
  /** Like `client.synced`, but rejects if the device is offline or its token is refused. */
  synced(): Promise<void>;
  /** Closes the client, and opens another on the same storage. @param options replace those of the same name */
  restart<Shown = Collections>(options?: DeviceOptions<NoInfer<Shown>>): Promise<void>;
}

/** It stands still, except that each mutation of an `execute` ends a millisecond later than it began. */
export interface TestClock {
  now(): Date;
  /** Moves forward to a time, and then waits and rejects as `settled` does. */
  set(time: Instant): Promise<void>;
  advance(duration: Duration): Promise<void>;
}

export interface TestSite<Collections = CollectionSources> extends AsyncDisposable {
  readonly admin: TestUser<Collections>;
  readonly anonymous: TestUser<Collections>;
  /** A user with a token that does not expire. */
  user(subject: string, options?: UserOptions): TestUser<Collections>;
  /** A user with a token that your own code has issued. */
  withToken(token: string): TestUser<Collections>;
  readonly clock: TestClock;
  /**
   * Resolves when the devices that are online have synced, and sinks, schedules and expiry have nothing more to do.
   * Rejects if one of these has failed since the last call, or if a sink is still stuck.
   */
  settled(): Promise<void>;
  /** Restarts the server with other definitions, over the same data. */
  deploy(collections: CollectionSources): Promise<void>;
  /** Closes the devices and the server, and deletes the data. Idempotent. */
  close(): Promise<void>;
}
