import { Divider, NavLink } from '@mantine/core';
import { sampleAccounts } from '../../../dev/sample-accounts.ts';
import { signIn } from '../../api/account.ts';
import { Face } from '../common/Person.tsx';
import { useAction } from '../common/useAction.ts';

/** For development. A production build leaves it out. */
export function SampleAccounts() {
  const { run } = useAction();
  return (
    <div>
      <Divider label="Or try a sample account" mb="xs" />
      {Object.values(sampleAccounts).map(({ name, email, password }) => (
        <NavLink
          key={email}
          component="button"
          label={name}
          description={email}
          leftSection={<Face user={{ name }} size={34} />}
          onClick={() => run(() => signIn({ email, password }))}
        />
      ))}
    </div>
  );
}
