/** The store knows which files an issue has. Their names and contents are only on the server. */
import { eq, useLiveQuery } from '@tanstack/react-db';
import { useEffect, useState } from 'react';
import { request, UnreachableError, useStatus } from './client.ts';
import { graphql, type ResultOf } from './graphql.ts';
import { accessToken } from './session.ts';
import { store } from './store.ts';

const details = graphql(`
  query File($id: ID!) {
    upload(id: $id) {
      file { filename contentType size url thumbnail: url(width: 96, height: 96, fit: COVER) }
    }
  }
`);

const attach = graphql(`
  mutation AttachFile($issue: ID!, $file: ID!) {
    upsertUpload(upload: { issue: $issue, file: $file }) { __typename }
  }
`);

export const useUploads = (issue: string) =>
  useLiveQuery({
    query: (q) =>
      q
        .from({ upload: store.uploads })
        .where(({ upload }) => eq(upload.issue, issue))
        .orderBy(({ upload }) => upload.createdAt),
  }).data;

/** Undefined until the server has answered. */
export function useFile(id: string) {
  const { isConnected } = useStatus();
  const [answer, setAnswer] = useState<ResultOf<typeof details>>();
  useEffect(() => {
    if (isConnected) request(details, { id }).then(setAnswer, console.error);
  }, [id, isConnected]);
  return answer?.upload?.file;
}

export async function addFile(issue: string, file: File): Promise<void> {
  const body = new FormData();
  body.set('file', file);
  const headers = { authorization: `Bearer ${accessToken}` };
  const response = await fetch('/attachments', { method: 'POST', headers, body }).catch(() => undefined);
  if (response === undefined) throw new UnreachableError();
  if (!response.ok) throw new Error(`${file.name} was not uploaded: ${response.statusText}`);
  await request(attach, { issue, file: (await response.json()).id });
}

export const removeFile = (id: string) => store.uploads.delete(id);

/** A signed URL expires within minutes, so each download asks for a new one. */
export async function urlOf(id: string): Promise<string> {
  const { upload } = await request(details, { id });
  if (!upload?.file) throw new Error('This file was removed.');
  return upload.file.url;
}
