import { useLive, useWrite } from './client.ts';
import { graphql } from './graphql.ts';
import type { Role } from './members.ts';

const invitations = graphql(`
  subscription Invitations($workspace: ID!) {
    invitations(where: { inviter: { is: { workspaceId: { eq: $workspace } } } }, orderBy: [{ until: ASC }]) {
      nodes { _id note role until }
    }
  }
`);

const create = graphql(`
  mutation Invite($invitation: InvitationInput!) {
    upsertInvitation(invitation: $invitation) { __typename }
  }
`);

const revoke = graphql(`
  mutation RevokeInvitation($id: ID!) {
    removeInvitation(id: $id) { __typename }
  }
`);

const accept = graphql(`
  mutation AcceptInvitation($code: String!) {
    membership: acceptInvitation(code: $code) { workspaceId }
  }
`);

export const useInvitations = (workspace: string) =>
  useLive(invitations, { workspace }, (result) => result.invitations.nodes);

const weekMilliseconds = 7 * 24 * 60 * 60 * 1000;

export function useInvitationActions() {
  const write = useWrite(create);

  /** Resolves to the secret code. The server stores only its hash, so other owners cannot learn it. */
  async function invite(fields: { readonly inviter: string; readonly role: Role; readonly note: string }) {
    const code = crypto.randomUUID();
    const until = new Date(Date.now() + weekMilliseconds).toISOString();
    await write({ invitation: { ...fields, _id: await sha256(code), until } });
    return code;
  }

  return { invite, revoke: useWrite(revoke), accept: useWrite(accept) };
}

async function sha256(text: string): Promise<string> {
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text));
  return Array.from(new Uint8Array(hash), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
