import { Button, SimpleGrid, Skeleton, Stack, VisuallyHidden } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { SearchX, SquareKanban } from 'lucide-react';
import { useState } from 'react';
import { type Filter, useBoard } from '../../api/board.ts';
import type { Status } from '../../api/issues.ts';
import { Empty } from '../common/Empty.tsx';
import { Loaded } from '../common/Loaded.tsx';
import { statuses } from '../common/statuses.tsx';
import { IssueDrawer } from '../issue/IssueDrawer.tsx';
import { NewIssueDialog } from '../issue/NewIssueDialog.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import { Columns } from './Columns.tsx';
import { Toolbar } from './Toolbar.tsx';

const everything: Filter = { search: '', label: null, assignee: null };

const placeholder = (
  <SimpleGrid cols={{ base: 1, sm: 4 }} spacing="sm" px="md" role="status" aria-label="Loading">
    {statuses.map(({ value }) => (
      <Skeleton key={value} height={240} radius="lg" />
    ))}
  </SimpleGrid>
);

export function BoardPage() {
  const [filter, setFilter] = useState(everything);
  const [applied] = useDebouncedValue(filter, 150);
  const board = useBoard(useWorkspace().id, applied);
  // The column to which the user is adding an issue.
  const [adding, setAdding] = useState<Status>();

  const empty =
    applied.search || applied.label || applied.assignee ? (
      <Empty icon={SearchX} title="No issue matches" hint="Search looks for all your words in titles and descriptions.">
        <Button variant="default" onClick={() => setFilter(everything)}>
          Show all issues
        </Button>
      </Empty>
    ) : (
      <Empty icon={SquareKanban} title="No issues yet" hint="Add the first one, and invite your team under Members." />
    );

  return (
    <Stack h="100%" gap={0}>
      <VisuallyHidden component="h1">Board</VisuallyHidden>
      <Toolbar filter={filter} onFilter={setFilter} onAdd={() => setAdding('TODO')} />
      <Loaded live={board} placeholder={placeholder}>
        {({ cards, more }) => (
          <>
            {cards.length === 0 ? empty : <Columns cards={cards} onMove={board.move} onAdd={setAdding} />}
            {more > 0 && (
              <Button variant="subtle" mx="auto" my="xs" onClick={board.showMore}>
                Show more ({more} left)
              </Button>
            )}
          </>
        )}
      </Loaded>
      <NewIssueDialog status={adding} cards={board.data?.cards ?? []} onClose={() => setAdding(undefined)} />
      <IssueDrawer />
    </Stack>
  );
}
