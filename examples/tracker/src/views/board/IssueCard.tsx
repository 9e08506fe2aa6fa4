import { Draggable } from '@hello-pangea/dnd';
import { Badge, Group, Text } from '@mantine/core';
import { type LucideIcon, MessageSquare, Paperclip, Split } from 'lucide-react';
import { memo } from 'react';
import { Link } from 'wouter';
import type { Card } from '../../api/board.ts';
import { conflictsOf } from '../../api/conflicts.ts';
import { keyOf } from '../../api/issues.ts';
import { Label } from '../common/Label.tsx';
import { Face } from '../common/Person.tsx';
import classes from './board.module.css';

interface Props {
  readonly card: Card;
  readonly index: number;
}

/** An event replaces only the cards that changed, so `memo` spares the others. */
export const IssueCard = memo(({ card, index }: Props) => {
  const { assignee, comments, uploads } = card;
  const labels = card.labels ?? [];
  const hasConflict = conflictsOf(card).length > 0;
  return (
    <Draggable draggableId={card._id} index={index}>
      {({ innerRef, draggableProps, dragHandleProps }, { isDragging }) => (
        <Link
          ref={innerRef}
          {...draggableProps}
          {...dragHandleProps}
          role="link"
          href={`/issues/${keyOf(card)}`}
          className={classes.card}
          data-dragging={isDragging || undefined}
        >
          <Group gap="sm" h={26}>
            <Text size="xs" c="dimmed" fw={500} mr="auto">
              {card.number ? `#${card.number}` : 'No number yet'}
            </Text>
            {hasConflict && (
              <Badge variant="light" color="orange" tt="none" lts={0} leftSection={<Split size={12} />}>
                Conflict
              </Badge>
            )}
            <Count icon={Paperclip} noun="Files" count={uploads.totalCount} />
            <Count icon={MessageSquare} noun="Comments" count={comments.totalCount} />
            {assignee && <Face user={assignee.user} size={26} />}
          </Group>
          <Text component="h3" size="sm" fw={500} mt={2}>
            {card.title}
          </Text>
          <Group gap={6} mt={labels.length ? 10 : 0}>
            {labels.map((name) => (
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
