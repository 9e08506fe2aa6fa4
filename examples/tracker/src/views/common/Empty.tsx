import { Stack, Text, ThemeIcon } from '@mantine/core';
import type { LucideIcon } from 'lucide-react';
import type { ReactNode } from 'react';

interface Props {
  readonly icon: LucideIcon;
  readonly title: string;
  readonly hint: string;
  readonly children?: ReactNode;
}

export function Empty({ icon: Icon, title, hint, children }: Props) {
  return (
    <Stack align="center" ta="center" gap={4} py={64} px="md">
      <ThemeIcon variant="light" size={56} radius="xl" mb="sm">
        <Icon size={26} />
      </ThemeIcon>
      <Text fw={600}>{title}</Text>
      <Text c="dimmed" size="sm" mb="sm">
        {hint}
      </Text>
      {children}
    </Stack>
  );
}
