import { Button, Group, Modal, Text } from '@mantine/core';
import { useDisclosure } from '@mantine/hooks';
import { signOut } from '../../api/account.ts';
import { useStatus } from '../../api/client.ts';
import { changes } from '../common/plural.ts';
import { useAction } from '../common/useAction.ts';

/** Signing out clears the browser, so it asks first if that would lose something. Render `warning` for that. */
export function useSignOut() {
  const { waiting, refused } = useStatus();
  const [isAsking, asking] = useDisclosure();
  const { run } = useAction();
  const unsaved = waiting + refused.length;
  const leave = () => run(signOut);
  const warning = (
    <Modal opened={isAsking} onClose={asking.close} title="Sign out?">
      <Text size="sm">
        {unsaved > 0
          ? `You will lose ${changes(unsaved)} that the server does not have.`
          : 'All your changes are saved.'}
      </Text>
      <Group justify="end" mt="md">
        <Button variant="default" data-autofocus onClick={asking.close}>
          Stay signed in
        </Button>
        <Button color="red.9" onClick={leave}>
          Sign out
        </Button>
      </Group>
    </Modal>
  );
  return { signOut: unsaved > 0 ? asking.open : leave, warning };
}
