import { DragDropContext, type DragUpdate, type DropResult, type ResponderProvided } from '@hello-pangea/dnd';
import { useState } from 'react';
import type { Board, Card, Lengths } from '../../api/board.ts';
import { type Status, targetOf, updateIssue } from '../../api/issues.ts';
import { rankAt } from '../../api/ranks.ts';
import { statuses, statusOf } from '../common/statuses.tsx';
import { useWrite } from '../common/useWrite.ts';
import classes from './board.module.css';
import { Column } from './Column.tsx';

interface Props {
  readonly board: Board;
  readonly lengths: Lengths;
  readonly onMore: (status: Status) => void;
  readonly onAdd: (status: Status) => void;
}

/** The cards move by mouse, by touch, or by keyboard: space lifts and drops a card, and the arrow keys move it. */
export function Columns({ board, lengths, onMore, onAdd }: Props) {
  const [update] = useWrite(updateIssue);
  const cards = statuses.flatMap(({ value }) => board[value].nodes);
  // Other people's changes wait until the drop, so that no card shifts under the pointer.
  const [frozen, setFrozen] = useState<readonly Card[]>();
  const shown = frozen ?? cards;
  const column = (status: Status) => shown.filter((card) => card.status === status);
  const unread = (status: Status) => board[status].totalCount - board[status].nodes.length;

  async function drop(result: DropResult, responder: ResponderProvided) {
    const { draggableId: id, source, destination } = result;
    setFrozen(undefined);
    announcing('Dropped')(result, responder);
    const status = statusOf(destination?.droppableId)?.value;
    if (!destination || !status || (status === source.droppableId && destination.index === source.index)) return;
    const others = column(status).filter((card) => card._id !== id);
    const card = cards.find(({ _id }) => _id === id);
    // Somebody may have deleted it during the drag.
    if (card === undefined) return;
    // The library needs the new order before this handler returns, or the card jumps back for a moment.
    const elsewhere = shown.filter((each) => each.status !== status && each._id !== id);
    const dropped = [...elsewhere, ...others.toSpliced(destination.index, 0, { ...card, status })];
    setFrozen(dropped);
    const fields = { rank: rankAt(others, destination.index), ...(status !== card.status && { status }) };
    await update({ ...targetOf(card), fields });
    setFrozen((now) => (now === dropped ? undefined : now));
  }

  return (
    <DragDropContext onBeforeCapture={() => setFrozen([...shown])} onDragUpdate={announcing('Moved')} onDragEnd={drop}>
      <div className={classes.scroller}>
        <div className={classes.columns}>
          {statuses.map((status) => (
            <Column
              key={status.value}
              status={status}
              cards={column(status.value).slice(0, lengths[status.value] - 1)}
              total={column(status.value).length + unread(status.value)}
              onMore={() => onMore(status.value)}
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
