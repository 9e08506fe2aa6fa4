/**
 * Tells whose a token is, also offline.
 *
 * Only the server knows which claim names the user: with JWT_SUBJECT_CLAIM, all tokens may have the same `sub`. So the
 * client asks it for the subject of one token, and remembers where that token has this value. A token with no other
 * claim than `sub` and the registered ones needs no question.
 */
import { isCookieAuthorization, subjectIn } from '../../common/cookie-user.ts';
import { handled } from '../../common/handled.ts';
import { lineLimits } from '../../common/limits/lines.ts';
import { localItems, setLocalItem } from '../storage/local-items.ts';
import { timeoutSignal, unlessAborted } from './signals.ts';
import { type Ids, idsIn } from './token-claims.ts';
import { subjectOf, type TokenReader, type User, userOf } from './users.ts';

/** What the server's last answer has shown. It has nothing personal. */
export interface SubjectClaims {
  /** The claims that have had the subject, as keys of `idsIn`. Missing until a JSON Web Token has been asked about. */
  readonly names?: readonly string[] | undefined;
  /** A checksum of the token and its user. */
  readonly checksum?: number;
}

/** Keeps the claims for later pages. `read` does not reject. */
export interface SubjectClaimsStore {
  read(): Promise<SubjectClaims | undefined>;
  write(claims: SubjectClaims): void;
}

/** For a connection without a device's storage. */
export function localSubjectClaims(url: unknown): SubjectClaimsStore {
  const key = `tideline subject claims ${typeof url === 'string' ? url : ''} `;
  return {
    read: async () => localItems<SubjectClaims>(key)[0]?.[1],
    write: ({ names }) => names && setLocalItem(key, { names }),
  };
}

/** FNV-1a. It tells tokens apart, and is too short to reveal one. */
const checksumOf = (accessToken: string, user: User): number =>
  [...(accessToken + user)].reduce((hash, char) => Math.imul(hash ^ char.charCodeAt(0), 0x01000193), 0x811c9dc5);

export interface TokenUsersOptions {
  readonly subjectClaim: string | undefined;
  readonly store: SubjectClaimsStore;
  /** Asks the server. */
  identify(accessToken: string): Promise<User>;
  /** Is called when tokens may name other users than before. */
  learned(): void;
}

export class TokenUsers implements TokenReader {
  readonly #options: TokenUsersOptions;
  #claims: SubjectClaims;
  #recalled: Promise<void> | undefined;
  /** Whether the server has answered in this page. */
  #isConfirmed = false;
  /** The last token that the server was asked about. A question that has failed leaves no answer. */
  #asked: { readonly accessToken: string; answer: Promise<User> | undefined } | undefined;

  constructor(options: TokenUsersOptions) {
    this.#options = options;
    this.#claims = { names: options.subjectClaim ? [options.subjectClaim] : undefined };
  }

  userIn(accessToken: string): User | undefined {
    if (isCookieAuthorization(accessToken)) return userOf(subjectIn(accessToken));
    const [subject, other] = this.#subjectsIn(accessToken);
    return subject === undefined || other !== undefined ? undefined : userOf(subject);
  }

  async find(accessToken: string): Promise<User> {
    const answer = this.#ask(accessToken);
    await Promise.race([this.#recall(), answer.catch(() => this.#recall())]);
    const user = this.userIn(accessToken);
    if (user !== undefined) return user;
    if (this.#guessFor(accessToken) === undefined) return await answer;
    const patience = timeoutSignal(lineLimits.subjectMilliseconds);
    return await unlessAborted(answer, patience).catch(() => this.#guess(accessToken));
  }

  confirm(accessToken: string | undefined): void {
    if (accessToken !== undefined && !this.#isConfirmed && hasRivalsOfSub(accessToken)) void this.#ask(accessToken);
  }

  mayBe(user: User): boolean {
    const { checksum } = this.#claims;
    return !this.#asked || checksum === undefined || checksum === checksumOf(this.#asked.accessToken, user);
  }

  /** The distinct values of the claims that may name the user. */
  #subjectsIn(accessToken: string): readonly string[] {
    const ids = idsIn(accessToken);
    const names = hasRivalsOfSub(accessToken) ? (this.#claims.names ?? []) : ['sub'];
    return [...new Set(names.flatMap((name) => ids.get(name) ?? []))];
  }

  /** A device that has never had an answer takes `sub`. Claims that disagree name a user who has no data. */
  #guessFor(accessToken: string): string | undefined {
    if (this.#claims.names === undefined) return idsIn(accessToken).get('sub');
    return this.#subjectsIn(accessToken).join(' or ') || undefined;
  }

  #guess(accessToken: string): User {
    const user = userOf(this.#guessFor(accessToken));
    this.#claims = { ...this.#claims, names: this.#claims.names ?? ['sub'] };
    return user;
  }

  #recall(): Promise<void> {
    this.#recalled ??= this.#options.store.read().then((stored) => {
      if (stored && !this.#isConfirmed) this.#claims = { ...stored, names: stored.names ?? this.#claims.names };
    });
    return this.#recalled;
  }

  #ask(accessToken: string): Promise<User> {
    const asked = this.#asked?.accessToken === accessToken ? this.#asked : { accessToken, answer: undefined };
    this.#asked = asked;
    if (asked.answer) return asked.answer;
    asked.answer = handled(this.#options.identify(accessToken).then((user) => this.#learn(accessToken, user)));
    asked.answer.catch(() => {
      asked.answer = undefined;
    });
    return asked.answer;
  }

  #learn(accessToken: string, answered: User): User {
    const former = this.#claims.names;
    const subject = subjectOf(answered);
    const ids = idsIn(accessToken);
    // A server without keys ignores tokens, and names no subject.
    const user = userOf(subject ?? ids.get('sub'));
    const names = subject === undefined || ids.size === 0 ? former : namesOf(subject, ids);
    this.#isConfirmed = true;
    this.#claims = { names, checksum: checksumOf(accessToken, user) };
    this.#options.store.write(this.#claims);
    if (String(names) !== String(former)) this.#options.learned();
    return user;
  }
}

/** A `sub` that equals the subject is not shared by all tokens, so it tells users apart whatever the setting is. */
const namesOf = (subject: string, ids: Ids): readonly string[] =>
  ids.get('sub') === subject ? ['sub'] : [...ids.keys()].filter((name) => ids.get(name) === subject);

const hasRivalsOfSub = (accessToken: string): boolean => [...idsIn(accessToken).keys()].some((name) => name !== 'sub');
