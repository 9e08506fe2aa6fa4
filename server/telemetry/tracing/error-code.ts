import { TidelineError } from '../../../common/errors.ts';

/** `_OTHER` is the conventions' word for an error without a name. */
export const codeOfThrown = (error: unknown): string => (error instanceof TidelineError ? error.code : '_OTHER');
