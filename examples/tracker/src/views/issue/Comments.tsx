import { ActionIcon, Button, Group, Stack, Text, Textarea, Title } from '@mantine/core';
import { Trash2 } from 'lucide-react';
import { addComment, removeComment } from '../../api/comments.ts';
import type { Issue } from '../../api/issues.ts';
import { Confirm } from '../common/Confirm.tsx';
import { submitted } from '../common/form.ts';
import { Face, nameOf } from '../common/Person.tsx';
import { Time } from '../common/Time.tsx';
import { useKeptText } from '../common/useKeptText.ts';
import { useWrite } from '../common/useWrite.ts';

export function Comments({ issue }: { readonly issue: Issue }) {
  const [remove] = useWrite(removeComment);
  return (
    <Stack component="section" aria-label="Comments">
      <Title order={3} fz="sm" fw={600}>
        Comments
      </Title>
      {issue.comments.nodes.map(({ _id: id, _pending, text, author, isMine, createdAt }) => (
        <Group key={id} component="article" align="start" wrap="nowrap" gap="sm">
          <Face user={author} size={32} />
          <Stack gap={2} flex={1}>
            <Text size="sm" fw={600}>
              {nameOf(author)}{' '}
              <Text span size="xs" c="dimmed" ml={4}>
                {_pending ? 'Not sent yet' : <Time value={createdAt} />}
              </Text>
            </Text>
            <Text size="sm" style={{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>
              {text}
            </Text>
          </Stack>
          {isMine && (
            <Confirm question="Delete this comment?" answer="Delete" action={() => remove({ id })}>
              <ActionIcon variant="subtle" color="gray" aria-label="Delete comment">
                <Trash2 size={14} />
              </ActionIcon>
            </Confirm>
          )}
        </Group>
      ))}
      <NewComment issueId={issue._id} />
    </Stack>
  );
}

function NewComment({ issueId }: { readonly issueId: string }) {
  const [text, setText] = useKeptText(`comment ${issueId}`);
  const [add, isSaving] = useWrite(addComment);
  const submit = submitted(async () => {
    if (await add({ fields: { issue: issueId, text: text.trim() } })) setText('');
  });
  return (
    <form onSubmit={submit}>
      <Textarea
        aria-label="New comment"
        placeholder="Write a comment"
        autosize
        minRows={2}
        maxLength={10_000}
        readOnly={isSaving}
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
      />
      <Group justify="end" mt="xs">
        <Button type="submit" disabled={isSaving || text.trim() === ''}>
          Comment
        </Button>
      </Group>
    </form>
  );
}
