/**
 * The keys of offline passes. They come from a random secret in the hub's log, and not from a setting that its
 * spokes or another hub may share. Spokes get only what they need to read a pass.
 */
import { createHmac, createPrivateKey, createPublicKey } from 'node:crypto';
import { documentValue } from '../../replica/crdt/document.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Shadows, SharedCollection } from '../../replica/sites.ts';
import { writeEach } from '../deciders/records.ts';
import type { HubKeys, SpokeKeys } from '../identity/pass-format.ts';

export const passSecretCollection = '__passSecret';
const termsCollection = '__passTermsAtHub';
const sessionsCollection = '__sessionsAtHub';
const id = 'key';

/** What a spoke knows of its hub's passes. */
export type PassTerms = SpokeKeys & {
  readonly hours: number;
  /** Where the hub reads cookies; empty if it takes none, or has no PUBLIC_URL. */
  readonly hubEndpoint: string;
};

/** Makes a key in PKCS #8 of the 32 bytes of an Ed25519 seed (RFC 8410, section 7). */
const pkcs8Beginning = Buffer.from('302e020100300506032b657004220420', 'hex');

function keysIn({ state }: StoredDocument): HubKeys {
  const derived = (purpose: string) =>
    createHmac('sha256', String(documentValue(state).secret))
      .update(purpose)
      .digest();
  const key = Buffer.concat([pkcs8Beginning, derived('signing')]);
  const privateKey = createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  return { privateKey, sealingKey: derived('sealing'), cookieKey: derived('cookie') };
}

export function spokeKeysOf({ privateKey, sealingKey }: HubKeys): SpokeKeys {
  const { x: publicKey = '' } = createPublicKey(privateKey).export({ format: 'jwk' });
  return { publicKey, sealingKey: Buffer.from(sealingKey).toString('base64url') };
}

function documentAt(replica: Pick<Replica, 'read'>, collection: string, documentId: string) {
  using view = replica.read();
  return view.get(collection, documentId);
}

export function hubKeysOf(replica: Replica): HubKeys | undefined {
  const document = documentAt(replica, passSecretCollection, id);
  return document && keysIn(document);
}

/** Does nothing if the hub has a secret. @throws {StoreUnavailableError} */
export async function makeSecret(replica: Replica, random: (bytes: number) => Uint8Array): Promise<void> {
  if (documentAt(replica, passSecretCollection, id) !== undefined) return;
  const secret = Buffer.from(random(32)).toString('base64url');
  await writeEach(replica, [id], (writer) =>
    writer.upsert(passSecretCollection, id, { secret }, 'INSERT_IF_ABSENT', () => false),
  );
}

/** Former passes then stay void, even if passes are turned on again. @throws {StoreUnavailableError} */
export async function dropSecret(replica: Replica): Promise<void> {
  if (documentAt(replica, passSecretCollection, id) === undefined) return;
  await writeEach(replica, [id], (writer) => writer.remove(passSecretCollection, id));
}

const shadowed = (collection: string, shadows: Omit<Shadows, 'filter'>): SharedCollection => ({
  collection,
  filter: undefined,
  mayWrite: false,
  shadows: { ...shadows, filter: { kind: 'and', filters: [] } },
});

/**
 * What the scope of each spoke gains.
 * @param sessions the collection of the library for sign-in. Spokes get only the ids of its documents
 */
export function passScope(
  settings: Pick<PassTerms, 'hours' | 'hubEndpoint'>,
  sessions: string | undefined,
): readonly SharedCollection[] {
  const fieldsOf = (document: StoredDocument) => {
    const terms: PassTerms = { ...settings, ...spokeKeysOf(keysIn(document)) };
    return Object.entries(terms);
  };
  const terms = shadowed(termsCollection, {
    collection: passSecretCollection,
    basis: JSON.stringify(settings),
    fieldsOf,
  });
  if (sessions === undefined) return [terms];
  return [terms, shadowed(sessionsCollection, { collection: sessions, fieldsOf: () => [['isRunning', true]] })];
}

/** At a spoke whose replica is ready. @returns undefined unless its hub gave passes when they were last linked */
export function termsAt(replica: Pick<Replica, 'read' | 'hub'>): PassTerms | undefined {
  const document = replica.hub.shares(termsCollection) ? documentAt(replica, termsCollection, id) : undefined;
  // The cast holds because a shadow has all fields that `passScope` gives it.
  return document && (documentValue(document.state) as PassTerms);
}

/** At a spoke: whether the hub had this session when they were last linked. */
export const hasSession = (replica: Pick<Replica, 'read' | 'hub'>, session: string): boolean =>
  replica.hub.shares(sessionsCollection) && documentAt(replica, sessionsCollection, session) !== undefined;
