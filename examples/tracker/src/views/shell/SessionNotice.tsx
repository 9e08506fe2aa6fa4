import { Alert, Button, Group, Modal, Text } from '@mantine/core';
import { useDisclosure } from '@mantine/hooks';
import { CircleAlert, KeyRound } from 'lucide-react';
import { useMe } from '../../api/account.ts';
import { useStatus } from '../../api/client.ts';
import { AccountForm } from '../account/AccountForm.tsx';

const reasons: Readonly<Record<string, string>> = {
  STORE_UNAVAILABLE:
    'The server cannot save some of your changes right now. They stay in this browser, and are sent later.',
  STORAGE_FAILED:
    'This browser cannot store your changes, perhaps because it is full. Until it can, you can work only online.',
};

/** Says why the page waits, if the network is not the reason. People can go on working meanwhile. */
export function SessionNotice() {
  const { error } = useStatus();
  const me = useMe();
  const [isSigningIn, signingIn] = useDisclosure();
  const isUnstored = error?.errors.some(({ extensions }) => extensions?.code === 'STORAGE_FAILED');
  const look = { color: 'orange', radius: 0, py: 'xs', flex: 'none' };
  return (
    <>
      {error?.code === 'UNAUTHENTICATED' ? (
        <Alert {...look} icon={<KeyRound />} styles={{ wrapper: { alignItems: 'center' } }}>
          <Group justify="space-between" wrap="nowrap">
            <Text size="sm">
              Your session has expired.{' '}
              {isUnstored ? reasons.STORAGE_FAILED : 'Your changes stay in this browser until you sign in again.'}
            </Text>
            <Button size="xs" flex="none" onClick={signingIn.open}>
              Sign in again
            </Button>
          </Group>
        </Alert>
      ) : (
        error &&
        error.code !== 'NO_ANSWER' && (
          <Alert {...look} icon={<CircleAlert />}>
            {reasons[error.code] ?? `The page cannot synchronize, and keeps trying: ${error.message}`}
          </Alert>
        )
      )}
      <Modal opened={isSigningIn} onClose={signingIn.close} title="Sign in again">
        <AccountForm isNew={false} email={me?.email ?? undefined} />
      </Modal>
    </>
  );
}
