import { expect } from 'vitest';

/** Equals the whole answer or event that shows `data`, whatever its causality token is. */
export const showing = (data: unknown, extensions: object = {}) => ({
  data,
  extensions: { causality: expect.objectContaining({ token: expect.any(String) }), ...extensions },
});
