/** Finds out, when a sync opens, what this site has of the versions that the device names. */
import { TokenUnreachableError } from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { decodeToken, type Token } from '../../replica/names/causality-token.ts';
import type { OtherSites } from '../../replica/replica.ts';
import type { Context } from '../context.ts';
import { waitForAfter } from '../live.ts';
import type { ScopeChange } from './rows.ts';

/** `awaited`: only a linked site has the version so far, and the device can go on without it. */
export type Standing = 'reached' | 'awaited' | 'lost';

/** @throws {BadUserInputError} @throws {ReplicaBehindError} */
export async function standingOf(text: string, { replica, isRoaming }: Context): Promise<Standing> {
  const token = decodeToken(text, 'after');
  if (!isRoaming || !replica.otherSites.gave(token)) return (await waitForAfter(replica, text)) ? 'reached' : 'lost';
  return await replica.otherSites.waitFor(token).then((isHere) => (isHere ? 'reached' : 'awaited'), lostOrThrown);
}

/**
 * The standing of the token in a mutation's answer, which a spoke must be able to verify (V39).
 * @throws {ReplicaBehindError}
 */
export async function verifiedStandingOf(text: string, context: Context): Promise<Standing> {
  const { replica, isRoaming } = context;
  const token = decodeToken(text, 'answered');
  if (isRoaming && replica.otherSites.gave(token)) {
    const standing = await standingOf(text, context);
    const isDecided = standing === 'lost' || (standing === 'awaited' && !replica.otherSites.hasPassed(token));
    if (isDecided) return standing;
  }
  return await replica.verifyToken(text, operationLimits.tokenWaitMilliseconds).then(() => 'reached', lostOrThrown);
}

function lostOrThrown(error: unknown): Standing {
  if (error instanceof TokenUnreachableError) return 'lost';
  throw error;
}

/**
 * The tokens of a device's mutations whose writes have yet to come from a linked site. The device replays these
 * mutations, so the very version that brings the writes must say so. Otherwise an increment would show twice.
 */
export class AwaitedTokens {
  readonly #otherSites: OtherSites;
  readonly #byText: Map<string, Token>;
  /** How many the device knows of. */
  #told = 0;

  constructor(otherSites: OtherSites, tokens: readonly string[]) {
    this.#otherSites = otherSites;
    this.#byText = new Map(tokens.map((text) => [text, decodeToken(text, 'answered')]));
  }

  /** Call it in the turn that makes a whole version. @returns undefined if the device knows them already */
  takeChange(): ScopeChange | undefined {
    for (const [text, token] of this.#byText) if (this.#otherSites.shows(token)) this.#byText.delete(text);
    if (this.#byText.size === this.#told) return undefined;
    this.#told = this.#byText.size;
    return { scope: '', awaited: [...this.#byText.keys()] };
  }
}
