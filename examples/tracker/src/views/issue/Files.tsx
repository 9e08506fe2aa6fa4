import { ActionIcon, Anchor, Avatar, Button, FileButton, Group, Paper, Stack, Text, Title } from '@mantine/core';
import { FileText, Paperclip, Trash2 } from 'lucide-react';
import { useRef } from 'react';
import { addFile, removeFile, urlOf, useFile } from '../../api/files.ts';
import type { Issue } from '../../api/issues.ts';
import { Confirm } from '../common/Confirm.tsx';
import { useAction } from '../common/useAction.ts';
import { useIsOffline } from '../common/useIsOffline.ts';
import { useWrite } from '../common/useWrite.ts';

const kilobytes = new Intl.NumberFormat(undefined, { style: 'unit', unit: 'kilobyte' });

export function Files({ issue }: { readonly issue: Issue }) {
  const { run, isRunning } = useAction();
  const isOffline = useIsOffline();
  const reset = useRef<() => void>(null);

  function attach(files: readonly File[]) {
    for (const file of files) void run(() => addFile(issue._id, file));
    reset.current?.();
  }

  return (
    <Stack component="section" aria-label="Files" gap="xs">
      <Group gap="sm">
        <Title order={3} fz="sm" fw={600} mr="auto">
          Files
        </Title>
        {isOffline && (
          <Text size="xs" c="dimmed">
            Files need a connection
          </Text>
        )}
        <FileButton multiple resetRef={reset} onChange={attach}>
          {(props) => (
            <Button
              {...props}
              size="xs"
              variant="default"
              leftSection={<Paperclip size={14} />}
              loading={isRunning}
              disabled={isOffline}
            >
              Attach files
            </Button>
          )}
        </FileButton>
      </Group>
      {issue.uploads.nodes.map(({ _id: id, isMine }) => (
        <Upload key={id} id={id} isMine={isMine} />
      ))}
    </Stack>
  );
}

function Upload({ id, isMine }: { readonly id: string; readonly isMine: boolean }) {
  const file = useFile(id);
  const { run } = useAction();
  const [remove] = useWrite(removeFile);
  const name = file?.filename ?? 'File';

  async function download() {
    Object.assign(document.createElement('a'), { href: await urlOf(id), download: name }).click();
  }

  return (
    <Paper withBorder p={8}>
      <Group gap="sm" wrap="nowrap">
        <Avatar radius="sm" alt="" src={file?.contentType?.startsWith('image/') ? file.thumbnail : null}>
          <FileText size={18} />
        </Avatar>
        <Anchor component="button" size="sm" truncate onClick={() => run(download)}>
          {name}
        </Anchor>
        <Text size="xs" c="dimmed" mr="auto" flex="none">
          {file && kilobytes.format(Math.ceil(file.size / 1000))}
        </Text>
        {isMine && (
          <Confirm question={`Delete ${name}?`} answer="Delete" action={() => remove({ id })}>
            <ActionIcon variant="subtle" color="gray" aria-label={`Delete ${name}`}>
              <Trash2 size={14} />
            </ActionIcon>
          </Confirm>
        )}
      </Group>
    </Paper>
  );
}
