/**
 * Requests of a client that can work at a site which lacks writes of another linked site. Other clients rely on
 * each answer showing their earlier writes, so they wait for these as they do at any replica that is behind.
 */
import { ReplicaBehindError, TidelineError, TokenUnreachableError } from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { decodeToken, type Token } from '../../replica/names/causality-token.ts';
import type { OtherSites, Replica } from '../../replica/replica.ts';
import { tokensOf } from '../operation/causality.ts';
import { type EarlierRequest, nothingSeen } from '../operation/earlier.ts';
import { isRoaming, type OperationRequest } from '../operation/request.ts';
import { codeOf, type Result } from '../operation/result.ts';
import { type BasedMutation, runAfterBase } from './base-token.ts';

const problems = {
  version: 'this site lacks writes that the device shows: send the mutation again once the device has synced here',
  document: 'the mutation may need a document that only a linked site has: send it again when the sites are linked',
};

/**
 * This site lacks writes that the device has made at another. The device keeps its address after this error, unlike
 * after a replica that is behind.
 */
class SiteBehindError extends TidelineError {
  readonly code = 'REPLICA_BEHIND';
  readonly #lacks: keyof typeof problems;
  constructor(lacks: keyof typeof problems) {
    super(problems[lacks]);
    this.#lacks = lacks;
  }
  override get details() {
    return { lacks: this.#lacks };
  }
}

/** A failed condition is not among these: a till must learn now that an item is sold out, and not days later. */
const causedByAbsence: ReadonlySet<string | undefined> = new Set([
  'DOCUMENT_NOT_FOUND',
  'ATTACHMENT_NOT_FOUND',
  'FORBIDDEN',
]);

/** @throws {ReplicaBehindError} @throws {TokenUnreachableError} */
export async function waitForTokens(replica: Replica, tokens: readonly string[], request: OperationRequest) {
  for (const text of tokens) {
    const token = isRoaming(request) ? decodeToken(text, 'token') : undefined;
    if (token && replica.otherSites.gave(token)) await replica.otherSites.waitFor(token);
    else await replica.waitFor(text, operationLimits.tokenWaitMilliseconds);
  }
  // A wait that has given up may have ended halfway through a large refresh.
  if (!replica.isWhole) await replica.waitFor(replica.token, operationLimits.tokenWaitMilliseconds);
}

/** Runs a mutation that names what its user has seen. @throws {ReplicaBehindError} @throws {SiteBehindError} */
export async function runBased(
  replica: Replica,
  earlier: EarlierRequest,
  request: OperationRequest,
  mutate: BasedMutation,
): Promise<Result> {
  const { otherSites } = replica;
  const foreign = isRoaming(request) ? basesOf(earlier, request).filter((token) => otherSites.gave(token)) : [];
  if (foreign.length === 0) return await runAfterBase(replica, earlier, mutate);

  const outcomes = await Promise.all(foreign.map((token) => isStillToCome(otherSites, token)));
  const missing = foreign.filter((_, place) => outcomes[place]);
  // The device learns from its sync which of its earlier mutations this site lacks, and may have to send those first.
  if (missing.some((token) => token === earlier.after)) throw new SiteBehindError('version');
  const result = await runAfterBase(replica, earlier, mutate, (token) => !otherSites.gave(token));
  if (missing.length > 0 && causedByAbsence.has(codeOf(result))) throw new SiteBehindError('document');
  return result;
}

/** Of the tokens of single rows, only the last counts, so that a request causes few questions to the hub. */
function basesOf({ after, basedOn, lastContact, shown }: EarlierRequest, request: OperationRequest): readonly Token[] {
  const brought = tokensOf(request).map((text) => decodeToken(text, 'token'));
  const tokens = [after, basedOn, lastContact, [...(shown?.values() ?? [])].at(-1), ...brought];
  return [...new Set(tokens)].flatMap((token) => (token === undefined || token === nothingSeen ? [] : token));
}

async function isStillToCome(otherSites: OtherSites, token: Token): Promise<boolean> {
  try {
    return !(await otherSites.waitFor(token));
  } catch (error) {
    if (error instanceof TokenUnreachableError) return false;
    if (error instanceof ReplicaBehindError) return true;
    throw error;
  }
}
