/** The entry `tideline/yjs`: texts that several people edit at once, also offline. */

export { Connection, type ConnectionOptions } from '../connection/connection.ts';
export { newKey as newId } from '../connection/random.ts';
export { RequestError } from '../connection/request-error.ts';
export type { SyncStatus } from '../connection/status.ts';
export { clearStored } from '../outbox/clear-stored.ts';
export { type ProviderOptions, TidelineProvider } from './provider.ts';
export { sendStoredTexts } from './sweep.ts';
export type { RefusedUpdate } from './text-writes.ts';
export { initialUpdate, updateIn } from './updates.ts';
