import { ActionIcon, Anchor, Avatar, Button, FileButton, Group, Paper, Stack, Text, Title } from '@mantine/core';
import { FileText, Paperclip, Trash2 } from 'lucide-react';
import { useRef } from 'react';
import { useFileActions, useFiles } from '../../api/files.ts';
import { Confirm } from '../common/Confirm.tsx';
import { Loaded } from '../common/Loaded.tsx';
import { useAction } from '../common/useAction.ts';
import { useWorkspace } from '../shell/workspace.ts';

const kilobytes = new Intl.NumberFormat(undefined, { style: 'unit', unit: 'kilobyte' });

export function Files({ issueId }: { readonly issueId: string }) {
  const { me } = useWorkspace();
  const { add, remove, urlOf } = useFileActions();
  const [uploads, downloads] = [useAction(), useAction()];
  const reset = useRef<() => void>(null);

  function attach(files: readonly File[]) {
    for (const file of files) void uploads.run(() => add(issueId, file));
    reset.current?.();
  }

  async function download(id: string, filename: string) {
    Object.assign(document.createElement('a'), { href: await urlOf(id), download: filename }).click();
  }

  return (
    <Stack component="section" aria-label="Files" gap="xs">
      <Group justify="space-between">
        <Title order={3} fz="sm" fw={600}>
          Files
        </Title>
        <FileButton multiple resetRef={reset} onChange={attach}>
          {(props) => (
            <Button
              {...props}
              size="xs"
              variant="default"
              leftSection={<Paperclip size={14} />}
              loading={uploads.isRunning}
            >
              Attach files
            </Button>
          )}
        </FileButton>
      </Group>
      <Loaded live={useFiles(issueId)} placeholder={null}>
        {(files) =>
          files.map(({ _id: id, authorId, file }) => {
            const name = file?.filename ?? 'File';
            return (
              <Paper key={id} withBorder p={8}>
                <Group gap="sm" wrap="nowrap">
                  <Avatar radius="sm" alt="" src={file?.contentType?.startsWith('image/') ? file.thumbnail : null}>
                    <FileText size={18} />
                  </Avatar>
                  <Anchor component="button" size="sm" truncate onClick={() => downloads.run(() => download(id, name))}>
                    {name}
                  </Anchor>
                  <Text size="xs" c="dimmed" mr="auto" flex="none">
                    {file && kilobytes.format(Math.ceil(file.size / 1000))}
                  </Text>
                  {authorId === me.userId && (
                    <Confirm question={`Delete ${name}?`} answer="Delete" action={() => remove({ id })}>
                      <ActionIcon variant="subtle" color="gray" aria-label={`Delete ${name}`}>
                        <Trash2 size={14} />
                      </ActionIcon>
                    </Confirm>
                  )}
                </Group>
              </Paper>
            );
          })
        }
      </Loaded>
    </Stack>
  );
}
