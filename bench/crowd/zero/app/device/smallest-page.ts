/** A page that only creates Zero's client, for the size of its script. */
import { Zero } from '@rocicorp/zero';
import { schema } from './schema.ts';

Object.assign(globalThis, { zero: new Zero({ cacheURL: location.origin, userID: 'ann', schema }) });
