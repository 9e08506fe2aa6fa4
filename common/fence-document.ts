/** A fence: a mutation that uses up an idempotency key, and changes nothing (W36). Servers trust this text. */
export const fenceDocument = 'mutation TidelineFence { __typename }';
