import { Alert, Stack, Text } from '@mantine/core';
import { CircleAlert } from 'lucide-react';
import type { RefusedWrite } from 'tideline/react';
import { useStatus } from '../../api/client.ts';
import type { Member } from '../../api/members.ts';
import { useRefusal } from '../../api/refusals.ts';
import { fieldNames, inWords } from '../common/fields.ts';

const reasons: Readonly<Record<string, string>> = {
  FORBIDDEN: 'It was deleted meanwhile, or you no longer have the right to change it.',
  DOCUMENT_NOT_FOUND: 'It was deleted meanwhile, or you no longer have the right to change it.',
  PRECONDITION_FAILED:
    'It was not deleted, because somebody changed it or commented on it meanwhile. You can delete it again.',
};

/** Changes that the server did not take. Each stays, with what the user wrote, until they dismiss it. */
export function Refusals({ members }: { readonly members: readonly Member[] }) {
  const refusals = useStatus().refused;
  if (refusals.length === 0) return null;
  return (
    <Stack
      component="section"
      aria-label="Refused changes"
      gap="xs"
      m="md"
      mb={0}
      mah="40dvh"
      flex="none"
      style={{ overflow: 'auto' }}
    >
      {refusals.map((refusal) => (
        <Refused key={refusal.id} refusal={refusal} members={members} />
      ))}
    </Stack>
  );
}

function Refused({ refusal, members }: { readonly refusal: RefusedWrite; readonly members: readonly Member[] }) {
  const { error, dismiss } = refusal;
  const { about, values } = useRefusal(refusal);
  return (
    <Alert
      color="red"
      flex="none"
      py="xs"
      icon={<CircleAlert />}
      title={about ? `Your change to “${about}” was not saved` : 'Your change was not saved'}
      withCloseButton
      closeButtonLabel="Dismiss"
      onClose={dismiss}
    >
      <Text size="sm">{reasons[error.code] ?? error.message}</Text>
      {Object.entries(fieldNames).map(
        ([field, name]) =>
          field in values &&
          values[field] !== '' && (
            <Text key={field} size="sm" mt={4} style={{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>
              <b>{name}:</b> {inWords(field, values[field], members)}
            </Text>
          ),
      )}
    </Alert>
  );
}
