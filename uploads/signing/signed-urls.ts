/**
 * Signed URLs of attachments, for servers with rules, because an `<img>` sends no token. The signature names the
 * principal for whom the URL was made, and the document through which this principal may use the attachment, so that
 * the rules apply to each request. It is valid for some minutes, and sealed: clients can neither read nor change it.
 */

import type { AttachmentAccess } from '../../access/attachments.ts';
import { withPresentClaims } from '../../access/former-claims.ts';
import type { Principal } from '../../access/principal.ts';
import { textOf } from '../../access/text.ts';
import { ForbiddenError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import { type Json, objectFromJson } from '../../replica/values/json.ts';
import type { Attachment } from '../records/attachments.ts';
import { seal, unseal } from './sealing.ts';
import type { SiteKeys } from './site-keys.ts';

/** The name of the signature in the query of the URL. */
export const signatureParameter = 'access';

export interface SignedUrlsOptions {
  readonly keys: SiteKeys;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Removes from a principal what no rule uses, as it would make the URL longer, and what each request looks up. */
  readonly reduced: (principal: Principal) => Principal;
  /** When the sessions of a subject were ended last; undefined if they never were. */
  readonly sessionsEndedAt: (subject: string | undefined) => number | undefined;
}

/** The sealed content. */
interface Permit {
  readonly attachment: string;
  readonly through: DocumentKey | null;
  readonly subject: string | null;
  readonly isAdmin: boolean;
  readonly roles: readonly string[];
  readonly claims: Json;
  /** Milliseconds since 1970. */
  readonly until: number;
  readonly sessionsEndedAt: number | null;
}

/** The principal for whom a URL was signed, and how that principal may use the attachment. */
export interface Permission extends AttachmentAccess {
  readonly principal: Principal;
}

export class SignedUrls implements Disposable {
  readonly #options: SignedUrlsOptions;

  constructor(options: SignedUrlsOptions) {
    this.#options = options;
  }

  /** Equal for some minutes, so that browsers find the URL in their cache. */
  sign({ id, through }: Attachment, principal: Principal): string {
    const { keys, now, reduced, sessionsEndedAt } = this.#options;
    const { subject, isAdmin, roles, claims } = reduced(withPresentClaims(principal));
    const step = attachmentLimits.signedUrlMilliseconds;
    const permit = {
      attachment: id,
      through: through === undefined ? null : { collection: through.collection, id: through.id },
      ...{ subject: subject ?? null, isAdmin, roles, claims },
      until: (Math.floor(now() / step) + 2) * step,
      sessionsEndedAt: sessionsEndedAt(subject) ?? null,
    };
    return seal(keys.newest, textOf(permit));
  }

  /** @throws {ForbiddenError} it is of another attachment, altered or too old, or its principal's sessions ended */
  check(signature: string, attachment: string): Permission {
    const { now, sessionsEndedAt } = this.#options;
    const permit = this.#open(signature);
    const subject = permit?.subject ?? undefined;
    const isValid =
      permit?.attachment === attachment &&
      now() < permit.until &&
      (sessionsEndedAt(subject) ?? null) === permit.sessionsEndedAt;
    if (!isValid) throw new ForbiddenError('the signed URL is not valid any more: ask for `url` again');
    const { isAdmin, roles, through } = permit;
    const claims = objectFromJson(permit.claims, 'claims');
    return {
      principal: { subject, isAdmin, roles, claims, expiresAtMilliseconds: permit.until },
      through: through ?? undefined,
    };
  }

  [Symbol.dispose](): void {
    this.#options.keys[Symbol.dispose]();
  }

  #open(signature: string): Permit | undefined {
    for (const key of this.#options.keys.all) {
      const text = unseal(key, signature);
      // Only replicas of this site could seal it.
      if (text !== undefined) return JSON.parse(text);
    }
    return undefined;
  }
}
