/**
 * A device may not know all claims of its cookie, but its queued write must say which ones its user had. So it gets
 * them encrypted, and sends them back with the write.
 */
import { type FormerClaims, formerClaimsAt } from '../../access/former-claims.ts';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { sealedClaimsName } from '../../common/cookie-user.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Replica } from '../../replica/replica.ts';
import type { SharedCollection } from '../../replica/sites.ts';
import { jsonFromValue } from '../../replica/values/json.ts';
import { lastingClaims } from '../../resolvers/typed/shared-tools.ts';
import { toldClaimPaths } from '../../schema/manifest.ts';
import { hasUnnamedClaims } from '../../schema/manifest-claims.ts';
import { lastingKeyIn, openLastingKey, secretIn } from '../deciders/lasting-key.ts';
import { KeySeal } from '../operation/result-seal.ts';

const keyCollection = '__claimsKey';
const hubKeyCollection = '__claimsKeyAtHub';

/** The text is padded to a multiple of this, as its length could tell one value from another. */
const paddingBytes = 256;

/** A device may send a write to another linked site than the one that has sealed its claims. */
export const claimsKeyScope: SharedCollection = {
  collection: hubKeyCollection,
  filter: undefined,
  mayWrite: false,
  shadows: {
    collection: keyCollection,
    filter: { kind: 'and', filters: [] },
    fieldsOf: (record) => [['secret', secretIn(record) ?? null]],
  },
};

type Random = (bytes: number) => Uint8Array;

/** @throws {StoreUnavailableError} */
export const openClaimsKey = (replica: Replica, random: Random): Promise<string> =>
  openLastingKey(replica, keyCollection, random);

/** Each user has a key of their own, so that two users cannot compare their claims. */
const sealOf = (key: string, { subject }: Principal) => new KeySeal(`${key} ${subject}`);

export interface ClaimSealsOptions {
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly rightsOf: (principal: Principal) => Rights;
  readonly random: Random;
}

export class ClaimSeals {
  readonly #options: ClaimSealsOptions;

  constructor(options: ClaimSealsOptions) {
    this.#options = options;
  }

  /**
   * Equal claims give an equal text, so a manifest changes only with them.
   * @returns undefined if the device gets all claims as they are
   * @throws {StoreUnavailableError} the site has no key yet, and cannot store one
   */
  seal(principal: Principal): Promise<string> | undefined {
    const { replica, definitions, random } = this.#options;
    if (!principal.isByCookie || !hasUnnamedClaims({ definitions, principal })) return undefined;
    const text = JSON.stringify(jsonFromValue(lastingClaims(principal.claims)));
    const padded = text + ' '.repeat(paddingBytes - (Buffer.byteLength(text) % paddingBytes));
    const key = Promise.resolve(lastingKeyIn(replica, hubKeyCollection) ?? openClaimsKey(replica, random));
    return key.then((secret) => sealOf(secret, principal).seal(padded));
  }

  /**
   * The claims that a write's user had. Of a cookie's plain ones, only those count that a device is told: the verdict
   * on any other would confirm a guess.
   * @param sent the `causality.claims` of the write
   */
  formerClaimsIn({ [sealedClaimsName]: sealed, ...plain }: FormerClaims, principal: Principal): FormerClaims {
    if (!principal.isByCookie) return plain;
    const { definitions, rightsOf } = this.#options;
    const opened = typeof sealed === 'string' ? this.#open(sealed, principal) : undefined;
    return opened ?? formerClaimsAt(plain, toldClaimPaths({ definitions, principal, rights: rightsOf(principal) }));
  }

  #open(sealed: string, principal: Principal): FormerClaims | undefined {
    for (const collection of [hubKeyCollection, keyCollection]) {
      const key = lastingKeyIn(this.#options.replica, collection);
      const text = key && sealOf(key, principal).open(sealed);
      if (text) return JSON.parse(text);
    }
    return undefined;
  }
}
