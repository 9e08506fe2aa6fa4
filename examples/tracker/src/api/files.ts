import { print } from 'graphql';
import { connection, useLive, useWrite } from './client.ts';
import { graphql, type ResultOf } from './graphql.ts';
import { accessToken } from './session.ts';

const files = graphql(`
  subscription Files($issue: ID!) {
    uploads(where: { issueId: { eq: $issue } }, orderBy: [{ createdAt: ASC }]) {
      nodes { _id authorId file { filename contentType size thumbnail: url(width: 96, height: 96, fit: COVER) } }
    }
  }
`);

const url = graphql(`
  query FileUrl($id: ID!) {
    upload(id: $id) { file { url } }
  }
`);

const attach = graphql(`
  mutation AttachFile($issue: ID!, $file: ID!) {
    upsertUpload(upload: { issue: $issue, file: $file }) { __typename }
  }
`);

const remove = graphql(`
  mutation RemoveFile($id: ID!) {
    removeUpload(id: $id) { __typename }
  }
`);

export const useFiles = (issue: string) => useLive(files, { issue }, (result) => result.uploads.nodes);

export function useFileActions() {
  const write = useWrite(attach);
  return {
    add: async (issue: string, file: File) => write({ issue, file: await upload(file) }),
    remove: useWrite(remove),
    urlOf,
  };
}

/** Resolves to the id of the attachment. */
async function upload(file: File): Promise<string> {
  const body = new FormData();
  body.set('file', file);
  const headers = { authorization: `Bearer ${accessToken}` };
  const response = await fetch('/attachments', { method: 'POST', headers, body });
  if (!response.ok) throw new Error(`${file.name} was not uploaded: ${response.statusText}`);
  return (await response.json()).id;
}

/** A signed URL expires within minutes, so each download asks for a new one. */
async function urlOf(id: string): Promise<string> {
  const { data } = await connection.request<ResultOf<typeof url>>(print(url), { id });
  if (!data.upload?.file) throw new Error('This file was removed.');
  return data.upload.file.url;
}
