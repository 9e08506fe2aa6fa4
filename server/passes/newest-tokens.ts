/**
 * What the newest token of each user grants, as the hub saw when it gave a pass for it. The hub cannot ask a provider
 * about an expired token, so this is how it learns that an older pass has a role or a claim which its user has lost.
 */
import { shortHash, textOf } from '../../access/text.ts';
import { usedBy } from '../../access/used.ts';
import { claimAt } from '../../definitions/claims.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { writeEach } from '../deciders/records.ts';
import type { Pass } from '../identity/pass-format.ts';

const newestTokensCollection = '__newestTokens';

/** It has only hashes, so an erasure need not find it. */
type Grant = {
  readonly issuedAtSeconds: number;
  readonly roles: readonly string[];
  /** The claims that rules read, by keypath. The others may differ between the devices of one user. */
  readonly claims: Readonly<Record<string, string>>;
};

export class NewestTokens {
  readonly #replica: Replica;
  readonly #claimPaths: readonly Path[];

  constructor(replica: Replica, definitions: Definitions) {
    this.#replica = replica;
    this.#claimPaths = usedBy(definitions).claims;
  }

  /** @throws {StoreUnavailableError} */
  async note(pass: Pass): Promise<void> {
    const grant = this.#grantOf(pass);
    const newest = this.#newestOf(pass);
    if (newest && (newest.issuedAtSeconds > grant.issuedAtSeconds || textOf(newest) === textOf(grant))) return;
    // One text is replaced whole, also if two replicas write at once.
    const fields = { grant: textOf(grant) };
    await writeEach(this.#replica, [shortHash(pass.subject)], (writer, id) =>
      writer.upsert(newestTokensCollection, id, fields, 'MERGE', () => false),
    );
  }

  /** Whether a newer token lacks something that the pass has. */
  isOutdated(pass: Pass): boolean {
    const { issuedAtSeconds, roles, claims } = this.#grantOf(pass);
    const newest = this.#newestOf(pass);
    if (newest === undefined || newest.issuedAtSeconds < issuedAtSeconds) return false;
    if (roles.some((role) => !newest.roles.includes(role))) return true;
    // The record lacks a claim that rules have begun to read since.
    return Object.entries(claims).some(([path, hash]) => (newest.claims[path] ?? hash) !== hash);
  }

  #grantOf({ issuedAtSeconds, holder: { roles, claims } }: Pass): Grant {
    return {
      issuedAtSeconds: typeof claims.iat === 'number' ? claims.iat : issuedAtSeconds,
      roles: roles.map(shortHash),
      claims: Object.fromEntries(
        this.#claimPaths.map((path) => [textOf(path), shortHash(textOf(claimAt(claims, path) ?? null))]),
      ),
    };
  }

  #newestOf({ subject }: Pass): Grant | undefined {
    using view = this.#replica.read();
    const document = view.get(newestTokensCollection, shortHash(subject));
    return document && JSON.parse(String(documentValue(document.state).grant));
  }
}
