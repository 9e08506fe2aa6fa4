/** The page of the bench `device` with an encrypted store. With `?plain`, it fills the store for a later move. */
import { offer } from '../../../../bench/device/page.ts';
import { indexedDbStorage } from '../../../../clients/client/client.ts';
import { encryptedStorage } from '../../../../clients/encryption/encryption.ts';
import { key } from '../../encryption/keys.ts';
import { openClient } from './client-subject.ts';

const storage = indexedDbStorage('bench');
offer((visit) => openClient(visit, location.search === '?plain' ? storage : encryptedStorage(storage, key)));
