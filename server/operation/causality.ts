/** Causality tokens in requests, and whether the response has one in its body. docs/guide/retries.md */
import { BadUserInputError } from '../../common/errors.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { OperationRequest } from './request.ts';

type Bringing = Pick<OperationRequest, 'token' | 'extensions'>;

/** Every request asks for a token in the body, unless it contains `extensions: { causality: false }`. */
export const isTokenAsked = ({ extensions }: Bringing): boolean => extensions?.causality !== false;

/** @throws {BadUserInputError} */
export function tokensOf({ token, extensions }: Bringing): readonly string[] {
  const tokens = token === undefined ? [] : [checkedToken(token, 'Causality-Token')];
  const causality = extensions?.causality ?? false;
  if (causality === false) return tokens;
  if (typeof causality !== 'object' || Array.isArray(causality)) {
    throw new BadUserInputError('extensions.causality', 'must be {"token": "…"}, or false for answers without a token');
  }
  if (!('token' in causality) || causality.token === null) return tokens;
  const argument = 'extensions.causality.token';
  if (typeof causality.token !== 'string') throw new BadUserInputError(argument, 'must be a string');
  return [...tokens, checkedToken(causality.token, argument)];
}

function checkedToken(token: string, argument: string): string {
  decodeToken(token, argument);
  return token;
}
