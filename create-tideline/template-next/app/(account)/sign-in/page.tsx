'use client';
import Link from 'next/link';
import { Field, Form, type Submit } from '../../../components/Form.tsx';
import { authClient, dataOf } from '../../../lib/auth-client.ts';

const signIn: Submit = (field) =>
  dataOf(authClient.signIn.email({ email: field('email'), password: field('password'), callbackURL: '/' }));

export default function Page() {
  return (
    <main className="narrow">
      <h1>Sign in</h1>
      <Form button="Sign in" submit={signIn}>
        <Field label="Email" name="email" type="email" autoComplete="email" />
        <Field label="Password" name="password" type="password" autoComplete="current-password" />
      </Form>
      <Link href="/sign-up">Create an account</Link>
      <Link href="/forgot-password">Forgot your password?</Link>
    </main>
  );
}
