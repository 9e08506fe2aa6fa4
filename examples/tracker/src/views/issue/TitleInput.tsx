import { Textarea } from '@mantine/core';
import { type KeyboardEvent, useState } from 'react';
import { beginTitle, type Issue } from '../../api/issues.ts';
import { savesOnBlur } from '../common/leaving.ts';

/** Follows other people's edits until the user types, and saves when the user leaves it. */
export function TitleInput({ issue }: { readonly issue: Issue }) {
  const [draft, setDraft] = useState<{ readonly text: string; readonly save: (title: string) => void }>();

  function save() {
    const title = draft?.text.trim();
    if (title) draft?.save(title);
    setDraft(undefined);
  }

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
      value={draft?.text ?? issue.title}
      onChange={(event) => setDraft({ text: event.currentTarget.value, save: draft?.save ?? beginTitle(issue._id) })}
      onKeyDown={endOnKey}
      // Without it, Escape closes the drawer before the text is saved.
      data-mantine-stop-propagation
      onBlur={save}
      {...savesOnBlur}
    />
  );
}
