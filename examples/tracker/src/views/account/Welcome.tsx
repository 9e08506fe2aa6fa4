import { Center, Paper, Stack, Text, Title } from '@mantine/core';
import type { ReactNode } from 'react';
import logo from '../../logo.svg';

interface Props {
  readonly title: string;
  readonly hint: string;
  readonly children: ReactNode;
}

/** The frame of the pages outside a workspace. */
export function Welcome({ title, hint, children }: Props) {
  return (
    <Center component="main" mih="100dvh" p="md" bg="var(--app-well)">
      <Stack w="100%" maw={400} align="center" gap={4}>
        <img src={logo} alt="" width={44} height={44} />
        <Title order={1} size="h2" mt="sm" ta="center">
          {title}
        </Title>
        <Text c="dimmed" size="sm" ta="center">
          {hint}
        </Text>
        <Paper withBorder shadow="xs" radius="lg" p="xl" mt="lg" w="100%">
          <Stack>{children}</Stack>
        </Paper>
      </Stack>
    </Center>
  );
}
