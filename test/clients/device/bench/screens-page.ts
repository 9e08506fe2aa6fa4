/** The page of the part `screens` with `tideline/client/early`. */
import { offer } from '../../../../bench/device/screens/app.ts';
import { mountOn } from '../../../../bench/device/screens/queries.ts';
import { createClient, indexedDbStorage } from '../../../../clients/client/early.ts';

offer(({ url, token }) => {
  const storage = indexedDbStorage('bench');
  return mountOn(createClient({ url: `${url}/graphql`, accessToken: () => token, storage }));
});
