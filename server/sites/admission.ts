/** Decides which spoke makes a request to a hub, what its scope is, and for how long it is admitted (S22). */
import { guardedFieldsFor } from '../../access/guarded-fields.ts';
import { anonymous, type Principal } from '../../access/principal.ts';
import { scopeOf } from '../../access/spoke-scope.ts';
import { ForbiddenError, StoreUnavailableError, UnauthenticatedError } from '../../common/errors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Replica } from '../../replica/replica.ts';
import type { SharedCollection, Spoke } from '../../replica/sites.ts';
import { enrol } from '../deciders/appointments.ts';
import { scopeWithKeys, writtenKeys } from '../deciders/key-scope.ts';
import { writtenMinimums } from '../deciders/minimum-parts.ts';
import type { Identity } from '../identity/identity.ts';
import { type SpokeToken, verifySpokeToken } from '../identity/spoke-tokens.ts';
import { attachmentChecks } from './attachment-receipts.ts';
import { erasureScopeOf } from './erasure-scope.ts';

export interface AdmissionOptions {
  readonly definitions: Definitions;
  readonly identity: Identity;
  /** Signs the tokens of spokes. */
  readonly secret: string | undefined;
  /** Whether the server has a HUB_URL. */
  readonly isSpoke: boolean;
  readonly replica: Replica;
  /** Whether it serves requests, and so knows the ended sessions. */
  readonly isReady: () => boolean;
  /** What a spoke needs to check offline passes, and the sealed claims of cookies. */
  readonly identityScope: readonly SharedCollection[];
}

export type AdmittedSpoke = Spoke & SpokeToken;

export const lacksSecret =
  'the hub has no secret for the tokens of spokes: set SPOKE_SECRET at the hub, and make the tokens with it';

export class Admission {
  readonly #options: AdmissionOptions;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  /**
   * @param authorization the header
   * @throws {UnauthenticatedError} @throws {ForbiddenError} @throws {StoreUnavailableError}
   */
  async admit(authorization: string | undefined): Promise<AdmittedSpoke> {
    return this.scoped(await this.verify(authorization));
  }

  /** The first half of `admit`: after it, the spoke's name can be believed. */
  async verify(authorization: string | undefined): Promise<SpokeToken> {
    const { identity, secret, isSpoke } = this.#options;
    if (isSpoke) throw isNoHub();
    if (secret === undefined && !identity.isOpen) throw new ForbiddenError(lacksSecret);
    const [, token = ''] = /^bearer +(\S+)$/i.exec(authorization ?? '') ?? [];
    return await verifySpokeToken(token, secret);
  }

  /** The second half of `admit`. */
  scoped(token: SpokeToken): AdmittedSpoke {
    const { definitions, identity, replica, isReady } = this.#options;
    if (!isReady()) throw new StoreUnavailableError('the replica of the hub is not ready', {}, 'read');
    if (replica.hub.status !== undefined) throw isNoHub();
    const refusal = identity.refusalOf(principalOf(token));
    if (refusal !== undefined) throw forSpoke(refusal, token);
    const scope = scopeOf(definitions.spokes, token.kind, token.claims);
    return { ...token, scope, attachments: attachmentChecks(replica, token.name) };
  }

  /** Records what a spoke decides, before its link opens. @throws {StoreUnavailableError} */
  async enrolled(spoke: AdmittedSpoke): Promise<AdmittedSpoke> {
    const { definitions, replica, identityScope } = this.#options;
    await enrol(replica, spoke.name, writtenKeys(definitions, spoke.scope), writtenMinimums(definitions, spoke.scope));
    const gained = [...erasureScopeOf(spoke.name), guardedFieldsFor(spoke.scope), ...identityScope];
    return { ...spoke, scope: [...scopeWithKeys(definitions, spoke), ...gained] };
  }

  /** Calls back when the token expires or is revoked. Disposing the handle stops that. */
  hold(token: SpokeToken, refused: (error: UnauthenticatedError) => void): Disposable {
    return this.#options.identity.hold({
      principal: principalOf(token),
      refused: (error) => refused(forSpoke(error, token)),
    });
  }
}

const isNoHub = () => new ForbiddenError('this site is a spoke, and a spoke has no spokes: set HUB_URL to its hub');

const principalOf = ({ name, claims, expiresAtMilliseconds }: SpokeToken): Principal => ({
  ...anonymous,
  ...{ subject: name, claims, expiresAtMilliseconds },
});

function forSpoke({ isExpired }: UnauthenticatedError, { name, kind }: SpokeToken): UnauthenticatedError {
  const problem = isExpired ? 'has expired' : 'was revoked by endSessions';
  const remedy = `make a new HUB_TOKEN at the hub with \`tideline token --spoke ${kind} --sub ${name}\` and its claims`;
  return new UnauthenticatedError(`the token of ${name} ${problem}: ${remedy}`, isExpired);
}
