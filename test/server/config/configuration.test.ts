import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ConfigurationError } from '../../../common/errors.ts';
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import { rateLimits } from '../../../common/limits/rates.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { Origins } from '../../../server/http/origins.ts';

const read = (environment: Record<string, string>, hostName = 'zebra') =>
  readConfiguration(environment, hostName, '/srv/app');

function faultsOf(environment: Record<string, string>): readonly string[] {
  try {
    read(environment);
  } catch (error) {
    if (error instanceof ConfigurationError) return error.faults;
    throw error;
  }
  return [];
}

const secret = 'a secret of 32 characters, or more';
const admin = 'another-secret-of-32-characters-or-more';

describe('configuration', () => {
  it('reports a missing definitions file together with all other faults', () => {
    const environment = { PORT: 'x', COLLECTIONS: 'shop.ts' };
    const read = (there: string) => () => readConfiguration(environment, 'zebra', '/srv', (path) => path === there);
    expect(read(resolve('/srv/collections.ts'))).toThrow(
      expect.objectContaining({
        faults: [expect.stringMatching(/^PORT: /), expect.stringMatching(/^COLLECTIONS: .*[\\/]srv[\\/]shop\.ts/)],
      }),
    );
    expect(read(resolve('/srv/shop.ts'))).toThrow(
      expect.objectContaining({ faults: [expect.stringMatching(/^PORT: /)] }),
    );
  });

  it('needs no definitions file, unless COLLECTIONS names one', () => {
    expect(readConfiguration({}, 'zebra', '/srv', () => false)).toMatchObject({ definitionsFile: undefined });
  });

  it('has a default for everything', () => {
    expect(read({})).toEqual({
      redirectsToBucket: false,
      port: 4000,
      idleSeconds: 75,
      host: '127.0.0.1',
      isOnLoopback: true,
      hasTls: false,
      shutdownDelaySeconds: 0,
      backupSchedule: '0 3 * * *',
      backupKeep: 14,
      dataFolder: resolve('/srv/app/data'),
      redisUrl: undefined,
      namespace: 'tideline',
      replicaName: 'zebra',
      definitionsFile: resolve('/srv/app/collections.ts'),
      trustedDocumentFiles: [],
      trustedDocumentsOnly: false,
      trustedCollections: [],
      isSchemaPublic: true,
      isForThisMachine: true,
      corsOrigins: Origins.parse(''),
      publicUrl: undefined,
      trustedHops: 0,
      maximumUploadBytes: attachmentLimits.uploadBytes,
      clientCostPerMinute: rateLimits.clientCostPerMinute,
      clientMillisecondsPerMinute: rateLimits.clientMillisecondsPerMinute,
      clientUploadBytesPerDay: rateLimits.clientUploadBytesPerDay,
      compression: 'auto',
      identity: {
        keys: undefined,
        issuer: undefined,
        audience: undefined,
        requiredClaims: [],
        rolesClaim: ['roles'],
        isBearerOptional: false,
        clockToleranceSeconds: 5,
        adminSecret: undefined,
      },
      logLevel: 'info',
      slowOperationMilliseconds: 200,
    });
  });

  it('accepts values for all variables', () => {
    expect(
      read({
        PORT: '0',
        HOST: '::1',
        DATA_DIR: '/var/lib/tideline',
        BLOB_STORE: 's3://shop-files/tideline',
        BLOB_REDIRECT: 'true',
        REDIS_URL: 'rediss://user:secret@redis.example.org:6380/2',
        NAMESPACE: 'staging',
        REPLICA_ID: 'left.1',
        COLLECTIONS: 'shop/collections.js',
        TRUSTED_DOCUMENTS: 'web.json, /srv/shared/ios.json',
        TRUSTED_DOCUMENTS_ONLY: 'true',
        TRUSTED_COLLECTIONS: 'issues, comments,',
        INTROSPECTION: 'admin',
        CORS_ORIGINS: 'https://app.example.org, http://localhost:5173/',
        PUBLIC_URL: 'https://api.example.org/tideline/',
        TRUST_PROXY: '2',
        MAX_UPLOAD_BYTES: '1000',
        CLIENT_COST_PER_MINUTE: '5000',
        CLIENT_MILLISECONDS_PER_MINUTE: '2000',
        CLIENT_UPLOAD_BYTES_PER_DAY: '7000',
        JWT_SECRET: secret,
        JWT_ISSUER: 'https://issuer.example/',
        JWT_AUDIENCE: 'tideline',
        JWT_REQUIRED_CLAIMS: '{"sts":"active"}',
        JWT_SUBJECT_CLAIM: 'user.id',
        JWT_BEARER_OPTIONAL: 'true',
        JWT_ROLES_CLAIM: 'realm_access.roles',
        JWT_CLOCK_TOLERANCE: '0',
        ADMIN_SECRET: admin,
        LOG_LEVEL: 'DEBUG',
        SLOW_OPERATION_MILLISECONDS: '50',
        IDLE_TIMEOUT_SECONDS: '620',
        BACKUP_TO: '/backups',
        BACKUP_SCHEDULE: '@hourly',
        BACKUP_KEEP: '48',
      }),
    ).toEqual({
      backupTo: { kind: 'folder', path: '/backups' },
      backupSchedule: '@hourly',
      backupKeep: 48,
      port: 0,
      idleSeconds: 620,
      host: '::1',
      isOnLoopback: true,
      hasTls: false,
      shutdownDelaySeconds: 0,
      dataFolder: resolve('/var/lib/tideline'),
      bucket: { name: 'shop-files', prefix: 'tideline/', hasChecksums: true, isPathStyle: false },
      redirectsToBucket: true,
      redisUrl: 'rediss://user:secret@redis.example.org:6380/2',
      namespace: 'staging',
      replicaName: 'left.1',
      definitionsFile: resolve('/srv/app/shop/collections.js'),
      trustedDocumentFiles: [resolve('/srv/app/web.json'), resolve('/srv/shared/ios.json')],
      trustedDocumentsOnly: true,
      trustedCollections: ['issues', 'comments'],
      isSchemaPublic: false,
      isForThisMachine: false,
      corsOrigins: Origins.parse('https://app.example.org,http://localhost:5173'),
      publicUrl: new URL('https://api.example.org/tideline/'),
      trustedHops: 2,
      maximumUploadBytes: 1000,
      clientCostPerMinute: 5000,
      clientMillisecondsPerMinute: 2000,
      clientUploadBytesPerDay: 7000,
      compression: 'auto',
      identity: {
        keys: { kind: 'SECRET', secret },
        issuer: 'https://issuer.example/',
        audience: 'tideline',
        requiredClaims: [{ path: ['sts'], values: ['active'] }],
        subjectClaim: ['user', 'id'],
        isBearerOptional: true,
        rolesClaim: ['realm_access', 'roles'],
        clockToleranceSeconds: 0,
        adminSecret: admin,
      },
      logLevel: 'debug',
      slowOperationMilliseconds: 50,
    });
  });

  it('requires existing manifests of trusted documents, and at least one if only these may run', () => {
    const read = (environment: Record<string, string>) => () =>
      readConfiguration(environment, 'zebra', '/srv', (path) => path !== resolve('/srv/web.json'));
    const missing = { faults: [expect.stringMatching(/^TRUSTED_DOCUMENTS: .*[\\/]srv[\\/]web\.json/)] };
    expect(read({ TRUSTED_DOCUMENTS: 'web.json,ios.json' })).toThrow(expect.objectContaining(missing));
    const none = { faults: [expect.stringMatching(/^TRUSTED_DOCUMENTS_ONLY: .*TRUSTED_DOCUMENTS$/)] };
    expect(read({ TRUSTED_DOCUMENTS_ONLY: 'true' })).toThrow(expect.objectContaining(none));
  });

  it.each<Record<string, string>>([{ HOST: '0.0.0.0' }, { PUBLIC_URL: 'https://api.example.org' }])(
    'refuses a server that everybody on the network may write to, unless ACCESS says so: %j',
    (exposed) => {
      expect(faultsOf(exposed)).toEqual([expect.stringMatching(/^ACCESS: .*JWT_SECRET.*ADMIN_SECRET.*ACCESS=open/)]);
      expect(read({ ...exposed, ACCESS: 'open' }).identity).toMatchObject({ keys: undefined, adminSecret: undefined });
      expect(read({ ...exposed, JWT_SECRET: secret }).identity.keys).toEqual({ kind: 'SECRET', secret });
      expect(read({ ...exposed, ADMIN_SECRET: admin }).identity.adminSecret).toBe(admin);
    },
  );

  it('refuses settings for tokens without a key, because their author expects a check', () => {
    expect(faultsOf({ JWT_ISSUER: 'https://issuer.example' })).toEqual([
      expect.stringMatching(/^JWT_ISSUER: .*JWT_SEC/),
    ]);
  });

  it('accepts a claim whose name is a URL', () => {
    const claim = 'https://shop.example/roles';
    expect(read({ JWT_SECRET: secret, JWT_ROLES_CLAIM: claim }).identity.rolesClaim).toEqual([claim]);
  });

  it('shows the schema to everybody in development, and if everybody may do everything', () => {
    const exposed = { PUBLIC_URL: 'https://api.example.org' };
    const closed = { ...exposed, ADMIN_SECRET: 'x'.repeat(32) };
    expect(read({ ADMIN_SECRET: 'x'.repeat(32) }).isSchemaPublic).toBe(true);
    expect(read({ ...exposed, ACCESS: 'open' }).isSchemaPublic).toBe(true);
    expect(read(closed).isSchemaPublic).toBe(false);
    expect(read({ ...closed, INTROSPECTION: 'everyone' }).isSchemaPublic).toBe(true);
    expect(read({ INTROSPECTION: 'admin' }).isSchemaPublic).toBe(false);
  });

  it('names the replica after the host, and replaces invalid characters', () => {
    expect(read({}, "Ada's Mac (2).local").replicaName).toBe('Ada-s-Mac--2-.local');
    expect(read({}, 'x'.repeat(100)).replicaName).toHaveLength(64);
    expect(read({}, '').replicaName).toBe('replica');
  });

  it('accepts an empty DATA_DIR as no disk, but only with a site', () => {
    expect(read({ DATA_DIR: '', REDIS_URL: 'redis://127.0.0.1:6379' }).dataFolder).toBeUndefined();
    expect(faultsOf({ DATA_DIR: '' })).toEqual([expect.stringMatching(/^DATA_DIR: .*REDIS_URL/)]);
  });

  it('lists all faults at once, with the names of their variables', () => {
    const faults = faultsOf({
      PORT: '70000',
      HOST: 'a b',
      DATA_DIR: '',
      NAMESPACE: 'a{b}',
      REPLICA_ID: 'no spaces',
      CORS_ORIGINS: '*',
      MAX_UPLOAD_BYTES: '-1',
      JWT_SECRET: 'short',
      JWT_JWKS_URL: 'ftp://issuer.example',
      JWT_ROLES_CLAIM: 'a..b',
      JWT_CLOCK_TOLERANCE: '1 minute',
      ADMIN_SECRET: 'short',
      ACCESS: 'closed',
      LOG_LEVEL: 'loud',
    });
    const names = [
      ...['PORT', 'HOST', 'NAMESPACE', 'REPLICA_ID', 'CORS_ORIGINS', 'MAX_UPLOAD_BYTES', 'JWT_SECRET', 'JWT_JWKS_URL'],
      ...['JWT_ROLES_CLAIM', 'JWT_CLOCK_TOLERANCE', 'ADMIN_SECRET', 'ACCESS', 'LOG_LEVEL', 'DATA_DIR'],
      // Conflicts between variables: two sources of keys, keys without an issuer, and ACCESS beside keys.
      ...['JWT_JWKS_URL', 'JWT_ISSUER', 'ACCESS'],
    ];
    expect(faults.map((fault) => fault.split(':')[0])).toEqual(names);
  });

  it.each(['rediss+sentinel://tide@one,two:26380/1?password=secret', 'redis+cluster://user:secret@one:7000,two:7000'])(
    'accepts %j as a REDIS_URL',
    (url) => {
      expect(read({ REDIS_URL: url }).redisUrl).toBe(url);
    },
  );

  it.each(['127.0.0.1:6379', 'http://127.0.0.1', 'redis://', 'redis', 'redis+sentinel://one', 'redis+cluster://one/3'])(
    'refuses %j as a REDIS_URL',
    (url) => {
      expect(faultsOf({ REDIS_URL: url })).toEqual([expect.stringContaining('REDIS_URL')]);
    },
  );

  it.each(['https://a.example/path', 'a.example', 'https://*.example', 'https://u:p@a.example'])(
    'refuses %j as an origin',
    (origin) => {
      expect(faultsOf({ CORS_ORIGINS: origin })).toEqual([expect.stringContaining('CORS_ORIGINS')]);
    },
  );

  it.each(['api.example.org', 'ws://api.example.org', 'https://u:p@api.example.org', 'https://api.example.org?a=1'])(
    'refuses %j as the public URL',
    (url) => {
      expect(faultsOf({ PUBLIC_URL: url, ACCESS: 'open' })).toEqual([expect.stringMatching(/^PUBLIC_URL: .*https:/)]);
    },
  );

  it('never shows a password in a fault', () => {
    for (const url of ['redis//user:secret@host', 'redis://user:secret@host:x', 'redis+sentinel://user:secret@host']) {
      expect(faultsOf({ REDIS_URL: url }).join()).not.toContain('secret');
    }
  });
});
