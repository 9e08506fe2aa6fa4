import { Textarea } from '@mantine/core';
import { type KeyboardEvent, useState } from 'react';
import { client } from '../../api/client.ts';
import { type Issue, targetOf, updateIssue } from '../../api/issues.ts';
import { savesOnBlur } from '../common/leaving.ts';
import { useWrite } from '../common/useWrite.ts';

/** Follows other people's edits until the user types, and saves when the user leaves it. */
export function TitleInput({ issue }: { readonly issue: Issue }) {
  const [update] = useWrite(updateIssue);
  // With `basedOn`, a title that somebody else saves while the user types makes a conflict, and is not overwritten unseen.
  const [draft, setDraft] = useState<{ readonly text: string; readonly basedOn: string }>();

  async function save() {
    if (draft === undefined) return;
    const title = draft.text.trim();
    const isNew = title !== '' && title !== issue.title;
    if (isNew && !(await update({ ...targetOf(issue), fields: { title } }, { basedOn: draft.basedOn }))) return;
    setDraft((now) => (now === draft ? undefined : now));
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
      value={draft?.text ?? issue.title ?? ''}
      onChange={(event) => setDraft({ text: event.currentTarget.value, basedOn: draft?.basedOn ?? client.basedOn() })}
      onKeyDown={endOnKey}
      // Without it, Escape closes the drawer before the text is saved.
      data-mantine-stop-propagation
      onBlur={save}
      {...savesOnBlur}
    />
  );
}
