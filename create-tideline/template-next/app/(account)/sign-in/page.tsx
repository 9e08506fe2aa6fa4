'use client';
import Link from 'next/link';
import { Field, Form, type Submit } from '../../../components/Form.tsx';
import { authClient, dataOf } from '../../../lib/auth-client.ts';
import { useHydrated } from '../../../lib/use-hydrated.ts';

const signIn: Submit = (field) =>
  dataOf(authClient.signIn.email({ email: field('email'), password: field('password'), callbackURL: '/' }));

function noticeOf(query: URLSearchParams): string | undefined {
  if (!query.has('verified')) return undefined;
  return query.has('error') ? 'This link is no longer valid. Sign in to get another.' : 'Your address is verified.';
}

export default function Page() {
  const notice = useHydrated() && noticeOf(new URLSearchParams(location.search));
  return (
    <main className="narrow">
      <h1>Sign in</h1>
      {notice && <p role="status">{notice}</p>}
      <Form button="Sign in" submit={signIn}>
        <Field label="Email" name="email" type="email" autoComplete="email" />
        <Field label="Password" name="password" type="password" autoComplete="current-password" />
      </Form>
      <Link href="/sign-up">Create an account</Link>
      <Link href="/forgot-password">Forgot your password?</Link>
    </main>
  );
}
