import { Textarea } from '@mantine/core';
import type { KeyboardEvent } from 'react';
import { useDraft } from 'tideline/react';
import { useMutation } from 'urql';
import { client } from '../../api/client.ts';
import { type Issue, targetOf, updateIssue } from '../../api/issues.ts';

/** A title that somebody else saves while the user types makes a conflict, and is not overwritten unseen. */
export function TitleInput({ issue }: { readonly issue: Issue }) {
  const [, update] = useMutation(updateIssue);
  const draft = useDraft(client, {
    collection: 'issues',
    id: issue._id,
    field: 'title',
    value: issue.title ?? '',
    // Each save is an entry in the issue's activity.
    pauseMilliseconds: 2_000,
    save(text, context) {
      const title = text.trim();
      const isNew = title !== '' && title !== issue.title;
      return isNew && update({ ...targetOf(issue), fields: { title } }, context);
    },
  });

  function endOnKey(event: KeyboardEvent<HTMLTextAreaElement>) {
    if (event.key !== 'Escape' && event.key !== 'Enter') return;
    event.preventDefault();
    event.currentTarget.blur();
  }

  return (
    <Textarea
      aria-label="Title"
      variant="unstyled"
      flex={1}
      styles={{ input: { fontSize: 22, fontWeight: 650 } }}
      autosize
      maxLength={200}
      value={draft.value}
      error={draft.error?.message}
      onChange={(event) => draft.set(event.currentTarget.value)}
      onKeyDown={endOnKey}
      // Without it, Escape also closes the drawer.
      data-mantine-stop-propagation
      onBlur={draft.finish}
    />
  );
}
