import type * as encryption from '../../../clients/encryption/encryption.ts';
import type { ClientBundle } from '../../world/device.ts';
import { type Bundle, bundle } from '../../world/platform/bundles.ts';

const loadClient: ClientBundle = await bundle('./clients/client/client.ts');
const loadEncryption: Bundle<typeof encryption> = await bundle('./clients/encryption/encryption.ts');

/** For `openTab`: a client that encrypts the device's storage. */
export const encryptingClient =
  (key: encryption.StorageKey): ClientBundle =>
  (globals) => ({
    createClient(options) {
      const storage = options.storage && loadEncryption(globals).encryptedStorage(options.storage, key);
      return loadClient(globals).createClient({ ...options, storage });
    },
  });
