import { Droppable } from '@hello-pangea/dnd';
import { ActionIcon, Button, Group, Text, Title } from '@mantine/core';
import { Plus } from 'lucide-react';
import { useState } from 'react';
import type { Counts } from '../../api/board.ts';
import type { Issue } from '../../api/issues.ts';
import type { statuses } from '../common/statuses.tsx';
import classes from './board.module.css';
import { IssueCard } from './IssueCard.tsx';

interface Props {
  readonly status: (typeof statuses)[number];
  readonly cards: readonly Issue[];
  readonly comments: Counts;
  readonly files: Counts;
  readonly onAdd: () => void;
}

/** The browser has all issues, but drawing thousands of cards would make it slow. */
const pageSize = 30;

export function Column({ status, cards, comments, files, onAdd }: Props) {
  const [shown, setShown] = useState(pageSize);

  return (
    <section className={classes.column} aria-label={status.label}>
      <Group gap={8} p={8} pl={14}>
        {status.icon}
        <Title order={2} fz="sm" fw={600}>
          {status.label}
        </Title>
        <Text size="sm" c="dimmed">
          {cards.length}
        </Text>
        <ActionIcon variant="subtle" color="gray" ml="auto" aria-label={`Add to ${status.label}`} onClick={onAdd}>
          <Plus size={16} />
        </ActionIcon>
      </Group>
      <Droppable droppableId={status.value}>
        {({ innerRef, droppableProps, placeholder }, { isDraggingOver }) => (
          <div ref={innerRef} {...droppableProps} className={classes.cards} data-over={isDraggingOver || undefined}>
            {cards.slice(0, shown).map((card, index) => (
              <IssueCard
                key={card._id}
                card={card}
                index={index}
                comments={comments.get(card._id)}
                files={files.get(card._id)}
              />
            ))}
            {placeholder}
            {cards.length > shown && (
              <Button variant="subtle" fullWidth mb={8} onClick={() => setShown(shown + pageSize)}>
                Show more ({cards.length - shown} left)
              </Button>
            )}
          </div>
        )}
      </Droppable>
    </section>
  );
}
