import { Suspense } from 'react';
import { clients, url } from '../clients.js';
import { direct, preloaded, textOf } from '../queries.js';
import { Notes, Provider } from './notes.jsx';

/** Not even this setting may cache a result. */
export const fetchCache = 'default-cache';

export default async function Page({ params }) {
  const { query, PreloadQuery, sealRequest } = clients[(await params).by] ?? clients.cookie;
  const { data } = await query({ query: direct, errorPolicy: 'all' });
  return (
    <Provider url={url} request={await sealRequest()}>
      <p>{data && textOf(data.direct)}</p>
      <Suspense fallback="Loading">
        <PreloadQuery query={preloaded}>{(queryRef) => <Notes queryRef={queryRef} />}</PreloadQuery>
      </Suspense>
    </Provider>
  );
}
