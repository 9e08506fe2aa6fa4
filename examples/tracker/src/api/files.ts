/** The browser knows which files an issue has. Their names and contents are only on the server. */
import { useQuery } from 'urql';
import { graphql } from './graphql.ts';
import { execute, request, UnreachableError } from './request.ts';
import { accessToken } from './session.ts';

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

export const removeFile = graphql(`
  mutation RemoveFile($id: ID!) {
    removeUpload(id: $id) { __typename }
  }
`);

/** Undefined until the server has answered. */
export const useFile = (id: string) => useQuery({ query: details, variables: { id } })[0].data?.upload?.file;

export async function addFile(issue: string, file: File): Promise<void> {
  const body = new FormData();
  body.set('file', file);
  const headers = { authorization: `Bearer ${accessToken}` };
  const response = await fetch('/attachments', { method: 'POST', headers, body }).catch(() => undefined);
  if (response === undefined) throw new UnreachableError();
  if (!response.ok) throw new Error(`${file.name} was not uploaded: ${response.statusText}`);
  await execute(attach, { issue, file: (await response.json()).id });
}

/** A signed URL expires within minutes, so each download asks for a new one. */
export async function urlOf(id: string): Promise<string> {
  const { upload } = await request(details, { id });
  if (!upload?.file) throw new Error('This file was removed.');
  return upload.file.url;
}
