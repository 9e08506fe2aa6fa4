/** The controls for how a file is read. */
import { Button, NativeSelect, SimpleGrid, TextInput } from '@mantine/core';
import { useState } from 'react';
import { type Flag, flags, type Typed, withControls } from './flags.ts';

const ownZone = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** The flags that a message has named. They stay after their answer, so that no control moves under the cursor. */
export function useAskedFlags(messages: readonly string[], chosen: Typed): readonly Flag[] {
  const [asked, setAsked] = useState<readonly Flag[]>([]);
  const text = messages.map(withControls).join();
  const named = flags.filter(({ name, label }) => text.includes(`“${label}”`) && !(name in chosen));
  const added = named.filter((flag) => !asked.includes(flag));
  if (added.length > 0) setAsked([...asked, ...added]);
  return asked;
}

interface FlagFieldsProps {
  readonly title: string;
  readonly shown: readonly Flag[];
  readonly typed: Typed;
  onChange(name: string, value: string): void;
}

export function FlagFields({ title, shown, typed, onChange }: FlagFieldsProps) {
  const lacksZone = shown.some(({ name }) => name === '--time-zone' && !typed[name]);
  return (
    <SimpleGrid role="group" aria-label={title} cols={{ base: 2, sm: 4 }} spacing="xs">
      {shown.map(({ name, label, choices, example }) => {
        const field = {
          size: 'xs',
          label,
          value: typed[name] ?? '',
          onChange: ({ target }: { target: { value: string } }) => onChange(name, target.value),
        };
        return choices ? (
          <NativeSelect key={name} {...field} data={[{ value: '', label: 'automatic' }, ...choices]} />
        ) : (
          <TextInput key={name} {...field} placeholder={`e.g. ${example}`} />
        );
      })}
      {lacksZone && (
        <Button variant="default" size="xs" px={4} mt="auto" onClick={() => onChange('--time-zone', ownZone)}>
          Use {ownZone}
        </Button>
      )}
    </SimpleGrid>
  );
}
