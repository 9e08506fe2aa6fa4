/** Limits are in bytes, milliseconds or counts, as their names say. */

export const kibibyte = 1_024;
export const mebibyte = 1_048_576;
