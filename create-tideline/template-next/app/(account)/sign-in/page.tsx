import Link from 'next/link';
import { Cleanup } from '../../../components/Frame.tsx';
import { Providers } from '../../../components/Providers.tsx';
import { PasswordSignIn } from '../../../components/SignIn.tsx';

export default function Page() {
  return (
    <main className="narrow">
      <h1>Sign in</h1>
      <PasswordSignIn />
      <Providers />
      <Link href="/sign-up">Create an account</Link>
      <Link href="/forgot-password">Forgot your password?</Link>
      <Cleanup />
    </main>
  );
}
