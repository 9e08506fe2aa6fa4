import { Droppable } from '@hello-pangea/dnd';
import { ActionIcon, Button, Group, Text, Title } from '@mantine/core';
import { Plus } from 'lucide-react';
import type { Card } from '../../api/board.ts';
import type { statuses } from '../common/statuses.tsx';
import classes from './board.module.css';
import { IssueCard } from './IssueCard.tsx';

interface Props {
  readonly status: (typeof statuses)[number];
  readonly cards: readonly Card[];
  /** With the cards that are not shown. */
  readonly total: number;
  readonly onMore: () => void;
  readonly onAdd: () => void;
}

export function Column({ status, cards, total, onMore, onAdd }: Props) {
  return (
    <section className={classes.column} aria-label={status.label}>
      <Group gap={8} p={8} pl={14}>
        {status.icon}
        <Title order={2} fz="sm" fw={600}>
          {status.label}
        </Title>
        <Text size="sm" c="dimmed">
          {total}
        </Text>
        <ActionIcon variant="subtle" color="gray" ml="auto" aria-label={`Add to ${status.label}`} onClick={onAdd}>
          <Plus size={16} />
        </ActionIcon>
      </Group>
      <Droppable droppableId={status.value}>
        {({ innerRef, droppableProps, placeholder }, { isDraggingOver }) => (
          <div ref={innerRef} {...droppableProps} className={classes.cards} data-over={isDraggingOver || undefined}>
            {cards.map((card, index) => (
              <IssueCard key={card._id} card={card} index={index} />
            ))}
            {placeholder}
            {total > cards.length && (
              <Button variant="subtle" fullWidth mb={8} onClick={onMore}>
                Show more ({total - cards.length} left)
              </Button>
            )}
          </div>
        )}
      </Droppable>
    </section>
  );
}
