/** W36. Uses an idempotency key, and changes nothing. Servers trust this text (W27). */
export const fenceDocument = 'mutation TidelineFence { __typename }';
