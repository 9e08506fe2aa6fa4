import { List, Text } from '@mantine/core';

/** A list of sentences. It leaves out `false`, and shows nothing without a sentence. */
export function Lines({ title, lines }: { readonly title?: string; readonly lines: readonly (string | false)[] }) {
  const shown = [...new Set(lines)].filter((line) => line !== false);
  if (shown.length === 0) return null;
  return (
    <div style={{ overflowWrap: 'anywhere' }}>
      {title && <Text fw={600}>{title}</Text>}
      <List size="sm">
        {shown.map((line) => (
          <List.Item key={line}>{line}</List.Item>
        ))}
      </List>
    </div>
  );
}
