/** Loads if the site's API has files, if the storage has some, and for any use of `client.files`. */
export { uploadFromMemory } from '../files/memory-uploads.ts';
export { SessionFiles } from '../files/session-files.ts';
export * from './shared.ts';
