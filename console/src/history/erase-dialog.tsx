/** Shows what an erasure takes along, and starts it once the admin has typed the document's name. */
import { Button, Group, Stack, Text, TextInput } from '@mantine/core';
import { type FormEvent, useState } from 'react';
import { usersCollection } from '../access/id-input.tsx';
import { useApi } from '../api/api.tsx';
import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { Dialog } from '../components/dialog.tsx';
import { Failure, Loading } from '../components/states.tsx';
import type { DocumentName } from '../document/operations.ts';
import { useDocumentName } from './document-name.ts';
import { type Extent, ExtentList } from './erasures.tsx';

const previewQuery = operation<{ erasurePreview: Extent & { exists: boolean; warning: string | null } }, DocumentName>(`
  query ConsoleErasurePreview($collection: String!, $id: ID!) {
    erasurePreview(collection: $collection, id: $id) { exists warning files counts { collection erased cleared } }
  }`);

// The selection keeps an app's own `erase` from matching.
const erase = operation<unknown, DocumentName & { subject: string | null }>(`
  mutation ConsoleErase($collection: String!, $id: ID!, $subject: String) {
    erase(collection: $collection, id: $id, subject: $subject) { ... on Erasure { outOfReach { remedy } } }
  }`);

/** An input takes no line breaks, the page shows no control characters, and an accent has two encodings. */
const typable = (text: string): string => text.normalize().replace(/[\s\p{C}]/gu, '') || text;

interface EraseDialogProps extends DocumentName {
  /** Also after a failure: the erasure may have begun. */
  onAnswer(): void;
  onClose(): void;
}

export function EraseDialog({ collection, id, onAnswer, onClose }: EraseDialogProps) {
  const api = useApi();
  const { data, error, isLoading, reload } = useRequest(previewQuery, { collection, id });
  const preview = data?.erasurePreview;
  const [typed, setTyped] = useState('');
  const [subject, setSubject] = useState(collection === usersCollection ? id : '');
  const [sent, setSent] = useState<{ error?: unknown }>();
  const name = useDocumentName({ collection, id });
  const isTyped = name !== undefined && typable(typed) === typable(name);
  const mayErase = preview !== undefined && isTyped && (sent === undefined || 'error' in sent);
  function submit(event: FormEvent) {
    event.preventDefault();
    if (!mayErase) return;
    setSent({});
    api
      .request(erase, { collection, id, subject: subject || null })
      .then(onClose, (error) => setSent({ error }))
      .finally(onAnswer);
  }
  return (
    <Dialog title="Erase this document for good?" onClose={onClose}>
      <Text size="sm">
        This erases{' '}
        <b>
          <bdi>{name ?? id}</bdi>
        </b>{' '}
        {name !== undefined && name !== id && (
          <>
            (<bdi>{id}</bdi>){' '}
          </>
        )}
        of <bdi>{collection}</bdi> and its dependents, with their versions and files. <b>It cannot be undone.</b> Ids
        remain, and so does a subject as the author of other documents’ versions.
      </Text>
      {isLoading && <Loading what="the dependents" />}
      {error && <Failure error={error} onRetry={reload} />}
      {preview?.exists === false && (
        <Text size="sm">
          {preview.counts.length > 0
            ? 'The document is removed already.'
            : 'The site knows no document with this id. Check the id.'}
        </Text>
      )}
      {preview?.warning && (
        <Text size="sm" fw={700} role="alert">
          {preview.warning}
        </Text>
      )}
      {preview && <ExtentList {...preview} />}
      <Stack component="form" gap="sm" onSubmit={submit}>
        <TextInput
          label="Subject, if the document is a user"
          description="Ends this user’s sessions, and drops their unused uploads."
          value={subject}
          onChange={({ target }) => setSubject(target.value)}
        />
        <TextInput
          label={
            <>
              Type “<bdi>{name ?? '…'}</bdi>” to confirm
            </>
          }
          autoComplete="off"
          data-autofocus
          value={typed}
          onChange={({ target }) => setTyped(target.value)}
        />
        {sent?.error !== undefined && <Failure error={sent.error} />}
        <Group justify="flex-end" gap="xs">
          <Button variant="default" onClick={onClose}>
            Cancel
          </Button>
          <Button type="submit" color="red" aria-disabled={!mayErase} data-disabled={!mayErase || undefined}>
            Erase for good
          </Button>
        </Group>
      </Stack>
    </Dialog>
  );
}
