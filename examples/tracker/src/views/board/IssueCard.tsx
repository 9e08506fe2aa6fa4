import { Draggable } from '@hello-pangea/dnd';
import { Group, Text } from '@mantine/core';
import { type LucideIcon, MessageSquare, Paperclip } from 'lucide-react';
import { memo } from 'react';
import { Link } from 'wouter';
import type { Card } from '../../api/board.ts';
import { Label } from '../common/Label.tsx';
import { Face } from '../common/Person.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import classes from './board.module.css';

/** An event replaces only the cards that changed, so `memo` spares the others. */
export const IssueCard = memo(({ card, index }: { readonly card: Card; readonly index: number }) => {
  const assignee = useWorkspace().members.find(({ _id }) => _id === card.assigneeId);
  return (
    <Draggable draggableId={card._id} index={index}>
      {({ innerRef, draggableProps, dragHandleProps }, { isDragging }) => (
        <Link
          ref={innerRef}
          {...draggableProps}
          {...dragHandleProps}
          role="link"
          href={`/issues/${card.number}`}
          className={classes.card}
          data-dragging={isDragging || undefined}
        >
          <Group gap="sm" h={26}>
            <Text size="xs" c="dimmed" fw={500} mr="auto">
              #{card.number}
            </Text>
            <Count icon={Paperclip} noun="Files" count={card.uploads.totalCount} />
            <Count icon={MessageSquare} noun="Comments" count={card.comments.totalCount} />
            {assignee && <Face user={assignee.user} size={26} />}
          </Group>
          <Text component="h3" size="sm" fw={500} mt={2}>
            {card.title}
          </Text>
          <Group gap={6} mt={card.labels?.length ? 10 : 0}>
            {card.labels?.map((name) => (
              <Label key={name} name={name} />
            ))}
          </Group>
        </Link>
      )}
    </Draggable>
  );
});

function Count({
  icon: Icon,
  noun,
  count,
}: {
  readonly icon: LucideIcon;
  readonly noun: string;
  readonly count: number;
}) {
  if (count === 0) return null;
  return (
    <Group gap={4} c="dimmed" fz="xs" role="img" aria-label={`${noun}: ${count}`}>
      <Icon size={13} />
      {count}
    </Group>
  );
}
