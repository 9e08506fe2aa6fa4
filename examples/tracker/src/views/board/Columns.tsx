import { DragDropContext, type DragUpdate, type DropResult, type ResponderProvided } from '@hello-pangea/dnd';
import { useState } from 'react';
import { useCounts } from '../../api/board.ts';
import { type Issue, type Status, updateIssue } from '../../api/issues.ts';
import { rankAt } from '../../api/ranks.ts';
import { statuses, statusOf } from '../common/statuses.tsx';
import classes from './board.module.css';
import { Column } from './Column.tsx';

interface Props {
  readonly cards: readonly Issue[];
  readonly onAdd: (status: Status) => void;
}

/** The cards move by mouse, by touch, or by keyboard: space lifts and drops a card, and the arrow keys move it. */
export function Columns({ cards, onAdd }: Props) {
  const [comments, files] = [useCounts('comments'), useCounts('uploads')];
  // Other people's changes wait until the drop, so that no card shifts under the pointer.
  const [frozen, setFrozen] = useState<readonly Issue[]>();
  const column = (status: Status) => (frozen ?? cards).filter((card) => card.status === status);

  function drop(result: DropResult, responder: ResponderProvided) {
    const { draggableId: id, source, destination } = result;
    setFrozen(undefined);
    announcing('Dropped')(result, responder);
    const status = statusOf(destination?.droppableId)?.value;
    if (!destination || !status || (status === source.droppableId && destination.index === source.index)) return;
    const others = column(status).filter((card) => card._id !== id);
    // Somebody may have deleted it during the drag.
    if (cards.some((card) => card._id === id)) updateIssue(id, { status, rank: rankAt(others, destination.index) });
  }

  return (
    <DragDropContext onBeforeCapture={() => setFrozen(cards)} onDragUpdate={announcing('Moved')} onDragEnd={drop}>
      <div className={classes.scroller}>
        <div className={classes.columns}>
          {statuses.map((status) => (
            <Column
              key={status.value}
              status={status}
              cards={column(status.value)}
              comments={comments}
              files={files}
              onAdd={() => onAdd(status.value)}
            />
          ))}
        </div>
      </div>
    </DragDropContext>
  );
}

/** Tells a screen reader the name of the column, where the library would say its id. */
const announcing =
  (verb: string) =>
  ({ destination }: DragUpdate, { announce }: ResponderProvided) => {
    if (destination)
      announce(`${verb}: ${statusOf(destination.droppableId)?.label}, position ${destination.index + 1}`);
  };
