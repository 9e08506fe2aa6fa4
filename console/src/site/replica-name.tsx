import { Text } from '@mantine/core';

/** The name of a replica stands out from the characters that identify its process. */
export function ReplicaName({ id, short = false }: { readonly id: string; readonly short?: boolean }) {
  const dot = id.includes('.') ? id.lastIndexOf('.') : id.length;
  return (
    <Text span inherit c="dimmed" style={{ overflowWrap: 'anywhere' }}>
      <Text span inherit fw={600} c="var(--mantine-color-text)">
        {id.slice(0, dot)}
      </Text>
      {short || id.slice(dot)}
    </Text>
  );
}
