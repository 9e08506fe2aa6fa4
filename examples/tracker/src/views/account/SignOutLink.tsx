import { Anchor, Text } from '@mantine/core';
import { useMe } from '../../api/account.ts';
import { useSignOut } from './useSignOut.tsx';

export function SignOutLink() {
  const me = useMe();
  const { signOut, warning } = useSignOut();
  return (
    <>
      <Text size="sm" c="dimmed" ta="center">
        {me && `Signed in as ${me.email}. `}
        <Anchor component="button" inherit onClick={signOut}>
          Sign out
        </Anchor>
      </Text>
      {warning}
    </>
  );
}
