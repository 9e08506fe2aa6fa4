export const key = Uint8Array.from({ length: 32 }, (_, place) => place);
export const otherKey = key.map((byte) => byte + 1);

export const failed = { code: 'STORAGE_FAILED' };
