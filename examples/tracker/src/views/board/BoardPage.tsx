import { Button, Stack, VisuallyHidden } from '@mantine/core';
import { SearchX, SquareKanban } from 'lucide-react';
import { useDeferredValue, useState } from 'react';
import { type Filter, useBoard, useOverview } from '../../api/board.ts';
import type { Status } from '../../api/issues.ts';
import { Empty } from '../common/Empty.tsx';
import { Loading } from '../common/Loading.tsx';
import { IssueDrawer } from '../issue/IssueDrawer.tsx';
import { NewIssueDialog } from '../issue/NewIssueDialog.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import { Columns } from './Columns.tsx';
import { Toolbar } from './Toolbar.tsx';

const everything: Filter = { search: '', label: null, assignee: null };

/** Drawing thousands of cards would be slow. A column reads one more than it draws, to rank a card dropped at its end. */
const pageSize = 30;
const firstPages = { BACKLOG: pageSize + 1, TODO: pageSize + 1, IN_PROGRESS: pageSize + 1, DONE: pageSize + 1 };

export function BoardPage() {
  const { id } = useWorkspace();
  const [filter, setFilter] = useState(everything);
  const [lengths, setLengths] = useState(firstPages);
  const { data: board, error } = useBoard(id, useDeferredValue(filter), lengths);
  const { top, labels } = useOverview(id);
  const showMore = (status: Status) => setLengths({ ...lengths, [status]: lengths[status] + pageSize });
  // The column to which the user is adding an issue.
  const [adding, setAdding] = useState<Status>();

  function content() {
    if (!board || !top) return <Loading error={error?.graphQLErrors[0]} />;
    if (Object.values(board).some(({ totalCount }) => totalCount > 0))
      return <Columns board={board} lengths={lengths} onMore={showMore} onAdd={setAdding} />;
    return top.length > 0 ? (
      <Empty icon={SearchX} title="No issue matches" hint="Search looks in numbers, titles, descriptions and labels.">
        <Button variant="default" onClick={() => setFilter(everything)}>
          Show all issues
        </Button>
      </Empty>
    ) : (
      <Empty icon={SquareKanban} title="No issues yet" hint="Add the first one, and invite your team under Members." />
    );
  }

  return (
    <Stack h="100%" gap={0}>
      <VisuallyHidden component="h1">Board</VisuallyHidden>
      <Toolbar filter={filter} labels={labels} onFilter={setFilter} onAdd={() => setAdding('TODO')} />
      {content()}
      <NewIssueDialog status={adding} top={top ?? []} onClose={() => setAdding(undefined)} />
      <IssueDrawer labels={labels} />
    </Stack>
  );
}
