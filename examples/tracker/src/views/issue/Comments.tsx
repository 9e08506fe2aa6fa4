import { ActionIcon, Button, Group, Stack, Text, Textarea, Title } from '@mantine/core';
import { Trash2 } from 'lucide-react';
import { addComment, removeComment, useComments } from '../../api/comments.ts';
import { Confirm } from '../common/Confirm.tsx';
import { submitted } from '../common/form.ts';
import { Face, nameOf } from '../common/Person.tsx';
import { Time } from '../common/Time.tsx';
import { useDraft } from '../common/useDraft.ts';
import { useWorkspace } from '../shell/workspace.ts';

export function Comments({ issueId }: { readonly issueId: string }) {
  const { me } = useWorkspace();
  return (
    <Stack component="section" aria-label="Comments">
      <Title order={3} fz="sm" fw={600}>
        Comments
      </Title>
      {useComments(issueId).map(({ comment: { _id: id, text, author: authorId, createdAt }, author }) => (
        <Group key={id} component="article" align="start" wrap="nowrap" gap="sm">
          <Face user={author} size={32} />
          <Stack gap={2} flex={1}>
            <Text size="sm" fw={600}>
              {nameOf(author)}{' '}
              <Text span size="xs" c="dimmed" ml={4}>
                <Time value={createdAt} />
              </Text>
            </Text>
            <Text size="sm" style={{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>
              {text}
            </Text>
          </Stack>
          {authorId === me.userId && (
            <Confirm question="Delete this comment?" answer="Delete" action={() => removeComment(id)}>
              <ActionIcon variant="subtle" color="gray" aria-label="Delete comment">
                <Trash2 size={14} />
              </ActionIcon>
            </Confirm>
          )}
        </Group>
      ))}
      <NewComment issueId={issueId} />
    </Stack>
  );
}

function NewComment({ issueId }: { readonly issueId: string }) {
  const [text, setText] = useDraft(`comment ${issueId}`);
  const submit = submitted(() => {
    addComment(issueId, text.trim());
    setText('');
  });
  return (
    <form onSubmit={submit}>
      <Textarea
        aria-label="New comment"
        placeholder="Write a comment"
        autosize
        minRows={2}
        maxLength={10_000}
        value={text}
        onChange={(event) => setText(event.currentTarget.value)}
      />
      <Group justify="end" mt="xs">
        <Button type="submit" disabled={text.trim() === ''}>
          Comment
        </Button>
      </Group>
    </form>
  );
}
