'use client';
import Link from 'next/link';
import { Field, Form, type Submit } from '../../../components/Form.tsx';
import { authClient, dataOf } from '../../../lib/auth-client.ts';

const signUp: Submit = (field) =>
  dataOf(authClient.signUp.email({ name: field('name'), email: field('email'), password: field('password') }));

export default function Page() {
  return (
    <main className="narrow">
      <h1>Create an account</h1>
      <Form button="Sign up" submit={signUp} done="Open the link in your mail, and then sign in.">
        <Field label="Name" name="name" autoComplete="name" maxLength={100} />
        <Field label="Email" name="email" type="email" autoComplete="email" />
        <Field label="Password" name="password" type="password" autoComplete="new-password" minLength={8} />
      </Form>
      <Link href="/sign-in">Sign in</Link>
    </main>
  );
}
