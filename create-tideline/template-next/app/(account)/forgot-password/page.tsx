'use client';
import Link from 'next/link';
import { Field, Form, type Submit } from '../../../components/Form.tsx';
import { authClient, dataOf } from '../../../lib/auth-client.ts';

const sendLink: Submit = (field) =>
  dataOf(authClient.requestPasswordReset({ email: field('email'), redirectTo: '/reset-password' }));

export default function Page() {
  return (
    <main className="narrow">
      <h1>Reset your password</h1>
      <Form button="Send a link" submit={sendLink} done="If this address has an account, a link is on its way.">
        <Field label="Email" name="email" type="email" autoComplete="email" />
      </Form>
      <Link href="/sign-in">Sign in</Link>
    </main>
  );
}
