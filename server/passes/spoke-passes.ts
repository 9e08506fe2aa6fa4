/**
 * Whether a spoke accepts a pass. A linked spoke asks its hub, and a cut-off spoke has only its own documents.
 *
 * A pass keeps the time at which its credential was issued. So `endSessions` at this spoke also revokes a new pass that
 * the hub has issued for a revoked token.
 */
import type { Principal } from '../../access/principal.ts';
import { StoreUnavailableError, UnauthenticatedError } from '../../common/errors.ts';
import { lateImport } from '../../common/late-import.ts';
import { textOfAnnouncement } from '../../common/passes.ts';
import type { Replica } from '../../replica/replica.ts';
import { audienceProblem } from '../identity/audience.ts';
import type { Pass } from '../identity/pass-format.ts';
import type { IdentitySettings } from '../identity/settings.ts';
import type { SitePasses } from '../identity/site-passes.ts';
import { principalOf } from '../identity/tokens.ts';
import { type HubVerdicts, type ShownPass, shownPass } from './hub-verdicts.ts';
import { hasSession, type PassTerms, termsAt } from './keys.ts';

export const loadPassFormat = lateImport(() => import('../identity/pass-format.ts'));

export interface SpokePassesOptions {
  readonly replica: Pick<Replica, 'read' | 'hub' | 'status'>;
  readonly settings: IdentitySettings;
  readonly verdicts: HubVerdicts;
  readonly now: () => number;
}

interface Verified {
  readonly pass: Pass;
  readonly publicKey: string;
  readonly shown: ShownPass;
}

/** Like an expiry, as the user's next token or pass may be accepted. */
const refused = (problem: string) =>
  new UnauthenticatedError(`the offline pass ${problem}: sign in again while the hub can be reached`, true);

const turnedOff = () => refused('is refused, as the hub of this spoke has no OFFLINE_PASS_HOURS');
const ofOtherKey = () => refused("is not signed with the present key of this spoke's hub");

export class SpokePasses implements SitePasses {
  readonly #options: SpokePassesOptions;
  readonly #verified = new WeakMap<Principal, Verified>();

  constructor(options: SpokePassesOptions) {
    this.#options = options;
  }

  get announcement(): string | undefined {
    const terms = this.#terms;
    return terms && textOfAnnouncement({ site: 'spoke', hubEndpoint: terms.hubEndpoint });
  }

  get areAccepted(): boolean {
    return this.#terms !== undefined;
  }

  async verify(text: string): Promise<Principal> {
    if (!this.#options.replica.status.ready) throw new StoreUnavailableError('this spoke is starting', {}, 'read');
    const terms = this.#terms;
    if (terms === undefined) throw turnedOff();
    const { readPass } = await loadPassFormat();
    const pass = await readPass(text, terms).catch(() => Promise.reject(ofOtherKey()));
    const principal = this.#principalOf(pass);
    this.#verified.set(principal, { pass, publicKey: terms.publicKey, shown: shownPass(text) });
    return principal;
  }

  confirm(principal: Principal): Promise<void> | undefined {
    const verified = this.#verified.get(principal);
    return verified && this.#options.verdicts.confirm(verified.shown);
  }

  recheck(principal: Principal): void {
    const verified = this.#verified.get(principal);
    if (verified !== undefined) this.#options.verdicts.recheck(verified.shown);
  }

  refusalOf(principal: Principal): UnauthenticatedError | undefined {
    const verified = this.#verified.get(principal);
    if (verified === undefined) return undefined;
    const terms = this.#terms;
    if (terms === undefined) return turnedOff();
    if (terms.publicKey !== verified.publicKey) return ofOtherKey();
    const { issuedAtSeconds, expiresAtSeconds, holder } = verified.pass;
    // The hub may have lowered the hours since.
    const endSeconds = Math.min(expiresAtSeconds, issuedAtSeconds + terms.hours * 3_600);
    if (this.#options.now() >= endSeconds * 1_000) return refused('has run out');
    const ofHub = this.#options.verdicts.problemOf(verified.shown);
    if (ofHub !== undefined) return refused(ofHub);
    if (holder.session === undefined || hasSession(this.#options.replica, holder.session)) return undefined;
    return refused('has ended with its session');
  }

  get #terms(): PassTerms | undefined {
    const { replica } = this.#options;
    return replica.status.ready ? termsAt(replica) : undefined;
  }

  /** A spoke may be stricter with tokens than its hub. A pass then gives no more than its token would. */
  #principalOf({ subject, expiresAtSeconds, holder }: Pass): Principal {
    const { settings } = this.#options;
    const { roles, claims, isByCookie } = holder;
    if (!isByCookie && settings.keys !== undefined) {
      checkIssuerAndAudience(holder, settings);
      return principalOf({ sub: subject, exp: expiresAtSeconds }, claims, settings);
    }
    const expiresAtMilliseconds = expiresAtSeconds * 1_000;
    return { subject, roles, claims, isAdmin: false, expiresAtMilliseconds, ...(isByCookie && { isByCookie }) };
  }
}

/** @throws {UnauthenticatedError} */
function checkIssuerAndAudience({ claims }: Pass['holder'], settings: IdentitySettings): void {
  const { issuer } = settings;
  if (issuer !== undefined && claims.iss !== issuer) throw refused("is for a token that lacks this spoke's JWT_ISSUER");
  if (audienceProblem(claims, settings)) throw refused("is for a token that lacks this spoke's JWT_AUDIENCE");
}
