import { Anchor, Text } from '@mantine/core';
import { useMe } from '../../api/account.ts';
import { endSession } from '../../api/session.ts';

export function SignOutLink() {
  const { data: me } = useMe();
  return (
    <Text size="sm" c="dimmed" ta="center">
      {me && `Signed in as ${me.email}. `}
      <Anchor component="button" inherit onClick={endSession}>
        Sign out
      </Anchor>
    </Text>
  );
}
