// Generated from settings.ts, which says how: editors show only descriptions that stand in a type.

export interface SettingOptions {
  /**
   * The server closes an HTTP connection that is idle for so long. Give it more time than your proxy has. Default:
   * `75`.
   */
  readonly idleTimeoutSeconds?: number | undefined;
  /** A folder with the built page, which the server serves at `/`. */
  readonly publicDir?: string | undefined;
  /** The data folder, which one process uses alone. Empty for no disk, which needs `redisUrl`. Default: `./data`. */
  readonly dataDir?: string | undefined;
  /** A bucket that keeps the bytes of attachments in place of the data folder: `s3://bucket/prefix`. */
  readonly blobStore?: string | undefined;
  /**
   * Whether clients download attachments from the bucket itself, by a redirect to a presigned URL. Default: `false`.
   */
  readonly blobRedirect?: boolean | undefined;
  /**
   * The Redis that holds the log of a site of several replicas: `redis://host:6379`. Without it, the data folder holds
   * the log.
   */
  readonly redisUrl?: string | undefined;
  /**
   * `true` says that Redis loses no answered write, even in a crash or a failover, so that a replica need not flush it
   * too.
   */
  readonly redisIsDurable?: boolean | undefined;
  /** A bucket that keeps the snapshots of the site in place of Redis: `s3://bucket/prefix`. */
  readonly snapshotStore?: string | undefined;
  /** The bucket that the snapshots move out of, into Redis or into another bucket. */
  readonly formerSnapshotStore?: string | undefined;
  /** Where a new replica copies its tables from: the URL of a running replica, or a folder or bucket of backups. */
  readonly seedFrom?: string | undefined;
  /** A folder or `s3://bucket/prefix` to which the server writes backups, with attachments. */
  readonly backupTo?: string | undefined;
  /** When the server makes a backup: a cron pattern, in UTC. Default: `0 3 * * *`. */
  readonly backupSchedule?: string | undefined;
  /** How many of its newest backups the server keeps. It deletes only those that it has made itself. Default: `14`. */
  readonly backupKeep?: number | undefined;
  /**
   * The prefix of all keys and channels, so that several sites can share one Redis: 1 to 64 letters, digits, dots,
   * underscores and hyphens. Default: `tideline`.
   */
  readonly namespace?: string | undefined;
  /**
   * A readable name for this replica: 1 to 64 letters, digits, dots, underscores and hyphens. Default: the host's name.
   */
  readonly replicaId?: string | undefined;
  /** Makes this site a spoke of the hub at this address: `https://hub.example.org`. It needs `hubToken`. */
  readonly hubUrl?: string | undefined;
  /** The token of this spoke, which `tideline token --spoke` makes at the hub. */
  readonly hubToken?: string | undefined;
  /** A forward proxy through which a spoke reaches its hub: `http://user:password@proxy.example.org:3128`. */
  readonly hubProxy?: string | undefined;
  /**
   * Whether a spoke sends its hub the documents that it had before their collection was shared. `--adopt` sets it.
   * Default: `false`.
   */
  readonly hubAdopt?: boolean | undefined;
  /** A list of JSON files: manifests of the documents that clients may send by their ids. */
  readonly trustedDocuments?: readonly string[] | undefined;
  /** Whether the server refuses all documents but the trusted ones. Default: `false`. */
  readonly trustedDocumentsOnly?: boolean | undefined;
  /** A list of the collections that the adapters may read and write if the server runs only trusted documents. */
  readonly trustedCollections?: readonly string[] | undefined;
  /**
   * Who may read the schema and open GraphiQL: `everyone` or `admin`. Default: `admin` if other machines can reach a
   * server with keys or an admin secret, otherwise `everyone`.
   */
  readonly introspection?: 'everyone' | 'admin' | undefined;
  /**
   * `http` compresses large responses, `all` also the messages of WebSockets, and `off` neither. `auto` is `http`,
   * except where a proxy may use `fetch`. Default: `auto`.
   */
  readonly compression?: 'auto' | 'http' | 'all' | 'off' | undefined;
  /**
   * A list of other origins whose web pages may call this server: `https://app.example.org`, `http://localhost:*` (any
   * port), `capacitor://localhost`.
   */
  readonly corsOrigins?: readonly string[] | undefined;
  /**
   * The address that clients use, as behind a reverse proxy: `https://api.example.org`, or with the path below which
   * Tideline is mounted: `https://example.org/api`.
   */
  readonly publicUrl?: string | undefined;
  /**
   * How many proxies stand in front. The server trusts `X-Forwarded-Host`, `-Proto` and `-For` of that many. Default:
   * `0`.
   */
  readonly trustProxy?: number | undefined;
  /**
   * A header in which your host names the client's address, such as `CF-Connecting-IP`. It counts before
   * `X-Forwarded-For`.
   */
  readonly clientAddressHeader?: string | undefined;
  /** The size of the largest file, in bytes. Default: 1 GiB. */
  readonly maxUploadBytes?: number | undefined;
  /** What the operations of one client may cost in a minute. Default: `600000`. */
  readonly clientCostPerMinute?: number | undefined;
  /**
   * How much processor time the operations of one client may take at a replica in a minute. Default: `6000`, or a tenth
   * of `CLIENT_COST_PER_MINUTE` if that is set.
   */
  readonly clientMillisecondsPerMinute?: number | undefined;
  /** How many bytes one client may upload in a day. Default: 10 GiB. */
  readonly clientUploadBytesPerDay?: number | undefined;
  /** The secret that signs tokens with HS256, HS384 or HS512: at least 32 characters. */
  readonly jwtSecret?: string | undefined;
  /** In place of a secret: a file with the public keys (JWKS) of the issuer of the tokens. */
  readonly jwtJwksFile?: string | undefined;
  /** In place of a secret or a file: the address of the issuer's JWKS. It needs `jwtIssuer`. */
  readonly jwtJwksUrl?: string | undefined;
  /** The `iss` that tokens must have. Default: any. */
  readonly jwtIssuer?: string | undefined;
  /** The `aud` that tokens must have, alone or among others. Unset, a token that has an `aud` is refused. */
  readonly jwtAudience?: string | undefined;
  /**
   * An object of claims, and the values that every token must have in them: `{"is_anonymous":false}`. Default: `{}`.
   */
  readonly jwtRequiredClaims?: Readonly<Record<string, unknown>> | string | undefined;
  /**
   * The claim with the user's id, as a keypath: `user.id`. Every token must have it. An integer becomes a text.
   * Default: `sub`, as a text.
   */
  readonly jwtSubjectClaim?: string | undefined;
  /** Also accepts a token without `Bearer`, and under other names in `connectionParams`. Default: `false`. */
  readonly jwtBearerOptional?: boolean | undefined;
  /** The claim with the roles, as a keypath: `realm_access.roles`. A URL counts as one name. Default: `roles`. */
  readonly jwtRolesClaim?: string | undefined;
  /** The seconds by which the clocks of the server and of the issuer may differ. Default: `5`. */
  readonly jwtClockTolerance?: number | undefined;
  /** The secret of operators, who may do everything: at least 32 characters. */
  readonly adminSecret?: string | undefined;
  /**
   * The secret with which a hub signs the tokens of its spokes: at least 32 characters. No spoke needs it. Default:
   * `JWT_SECRET`.
   */
  readonly spokeSecret?: string | undefined;
  /** At a hub: signed-in devices get a pass, which its spokes accept for this long. Unset, there are no passes. */
  readonly offlinePassHours?: number | undefined;
  /**
   * `open` lets everybody read and write everything. A server that other machines can reach needs this, keys, or an
   * admin secret.
   */
  readonly access?: 'open' | undefined;
  /** The lowest level that is logged: `fatal`, `error`, `warn`, `info`, `debug`, `trace`, `silent`. Default: `info`. */
  readonly logLevel?: 'fatal' | 'error' | 'warn' | 'info' | 'debug' | 'trace' | 'silent' | undefined;
  /** The log names an operation whose queries take this long. Default: `200`. */
  readonly slowOperationMilliseconds?: number | undefined;
  /** After this long without Redis or its hub, the server is not ready and refuses users. Unset, there is no limit. */
  readonly maxCutOffSeconds?: number | undefined;
  /**
   * Before it shuts down, the server is not ready but serves for this long, and moves its clients to other replicas.
   * Default: `0`.
   */
  readonly shutdownDelaySeconds?: number | undefined;
  /** A file for the audit log; `/dev/stdout` for standard output. */
  readonly auditLog?: string | undefined;
}
