'use client';
import { useReadQuery, useSuspenseQuery } from '@apollo/client/react';
import { createClient, indexedDbStorage } from '../../../../../../clients/client/client.ts';
import { TidelineProvider } from '../../../../../../clients/next/next.ts';
import { suspended, textOf } from '../queries.js';

export function Provider({ url, ...props }) {
  const makeClient = () => createClient({ url, storage: indexedDbStorage('notes'), sync: [{ collection: 'notes' }] });
  return <TidelineProvider makeClient={makeClient} {...props} />;
}

export function Notes({ queryRef }) {
  return (
    <>
      <p>{textOf(useReadQuery(queryRef).data.notes)}</p>
      <p>{textOf(useSuspenseQuery(suspended).data.notes)}</p>
    </>
  );
}
