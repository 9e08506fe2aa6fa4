'use client';
import { useSuspenseQuery } from '@apollo/client/react';
import Link from 'next/link';
import { authClient, dataOf } from '../lib/auth-client.ts';
import { homeQuery } from '../lib/operations.ts';
import { Field, Form, type Submit } from './Form.tsx';

const create: Submit = (field) =>
  dataOf(authClient.organization.create({ name: field('name'), slug: crypto.randomUUID() }));
const accept = (invitationId: string) => dataOf(authClient.organization.acceptInvitation({ invitationId }));
const decline = (invitationId: string) => dataOf(authClient.organization.rejectInvitation({ invitationId }));

/** Better Auth writes to Tideline, so its teams and invitations are live too. */
export function Home({ user }: { readonly user: string }) {
  const { data } = useSuspenseQuery(homeQuery, { variables: { user } });
  const teams = data.user?.members.nodes.flatMap(({ organization }) => organization ?? []) ?? [];
  const invitations = data.invitations.nodes.filter(({ email }) => email === data.user?.email);
  return (
    <>
      <h1>Hello, {data.user?.name}</h1>
      {invitations.length > 0 && (
        <section>
          <h2>Invitations</h2>
          <ul>
            {invitations.map(({ _id, organization }) => (
              <li key={_id}>
                <span>{organization?.name}</span>
                <Form button="Decline" look="quiet" submit={() => decline(_id)} />
                <Form button="Accept" submit={() => accept(_id)} />
              </li>
            ))}
          </ul>
        </section>
      )}
      <section>
        <h2>Your teams</h2>
        {teams.length === 0 && <p className="hint">Create a team, or ask for an invitation.</p>}
        <ul>
          {teams.map(({ _id, name }) => (
            <li key={_id}>
              <Link href={`/teams/${_id}`}>{name}</Link>
            </li>
          ))}
        </ul>
        <Form button="Create" look="row" submit={create}>
          <Field label="New team" name="name" maxLength={100} />
        </Form>
      </section>
    </>
  );
}
