import type { FormEvent } from 'react';
import { accessToken, signIn } from './session.ts';

/** @param subject null if nobody is signed in */
export function Account({ subject }: { readonly subject: string | null }) {
  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    signIn(String(new FormData(event.currentTarget).get('token')).trim());
  }

  if (accessToken() !== undefined) {
    return (
      <p>
        {subject !== null && `Signed in as ${subject}. `}
        <button type="button" onClick={() => signIn(undefined)}>
          Sign out
        </button>
      </p>
    );
  }
  return (
    <details>
      <summary>Sign in</summary>
      <p className="hint">
        Start the app with <code>JWT_SECRET</code>, and paste what <code>npx tideline token --sub ann</code> prints.
      </p>
      <form onSubmit={submit}>
        <input name="token" aria-label="Token" placeholder="A token" autoComplete="off" required />
        <button type="submit">Use token</button>
      </form>
    </details>
  );
}
