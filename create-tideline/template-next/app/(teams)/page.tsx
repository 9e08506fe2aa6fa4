import { Home } from '../../components/Home.tsx';
import { requireUser } from '../../lib/server-client.ts';

export default async function Page() {
  return <Home user={await requireUser()} />;
}
