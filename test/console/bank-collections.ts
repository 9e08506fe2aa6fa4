/** Accounts that their owners read, for the tests of exports. */
import { claim, collection, defineCollections, int, signedIn, string } from 'tideline';

export default defineCollections({
  accounts: collection(
    'Account',
    { holder: string(), name: string(), kind: string(), balance: int() },
    { access: { read: signedIn({ holder: { eq: claim('sub') } }) }, search: ['name'] },
  ),
});
