import { Textarea } from '@mantine/core';
import { type KeyboardEvent, useState } from 'react';
import { useAction } from '../common/useAction.ts';

interface Props {
  readonly label: string;
  readonly value: string;
  readonly maxLength: number;
  /** A title is large, ends with the Enter key, and cannot be empty. */
  readonly isTitle?: boolean;
  readonly onSave: (value: string) => Promise<unknown>;
}

/** Follows other people's edits until the user types, and saves when the user leaves it. */
export function EditableText({ label, value, maxLength, isTitle = false, onSave }: Props) {
  const [draft, setDraft] = useState<string>();
  const { run } = useAction();

  // If the save fails, the draft stays.
  async function save() {
    const text = draft?.trim();
    if (text !== undefined && text !== value && !(isTitle && text === '')) await onSave(text);
    setDraft((latest) => (latest === draft ? undefined : latest));
  }

  function endOnKey(event: KeyboardEvent<HTMLTextAreaElement>) {
    if (event.key !== 'Escape' && !(isTitle && event.key === 'Enter')) return;
    event.preventDefault();
    event.currentTarget.blur();
  }

  const look = isTitle
    ? { 'aria-label': label, variant: 'unstyled', flex: 1, styles: { input: { fontSize: 22, fontWeight: 650 } } }
    : { label, minRows: 3, placeholder: 'Add some details' };
  return (
    <Textarea
      {...look}
      autosize
      maxLength={maxLength}
      value={draft ?? value}
      onChange={(event) => setDraft(event.currentTarget.value)}
      onKeyDown={endOnKey}
      // Without it, Escape closes the drawer before the text is saved.
      data-mantine-stop-propagation
      onBlur={() => run(save)}
    />
  );
}
