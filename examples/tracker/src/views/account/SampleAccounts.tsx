import { Divider, NavLink } from '@mantine/core';
import { sampleAccounts } from '../../../dev/sample-accounts.ts';
import { Face } from '../common/Person.tsx';

interface Props {
  readonly onChoose: (account: { readonly email: string; readonly password: string }) => void;
}

/** For development. A production build leaves it out. */
export function SampleAccounts({ onChoose }: Props) {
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
          onClick={() => onChoose({ email, password })}
        />
      ))}
    </div>
  );
}
