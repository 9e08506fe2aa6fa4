/** The entry `tideline/client/node`. */
export { fileStorage } from '../storage/file-storage.ts';
