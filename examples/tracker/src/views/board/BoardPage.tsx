import { Button, Stack, VisuallyHidden } from '@mantine/core';
import { SearchX, SquareKanban } from 'lucide-react';
import { useDeferredValue, useMemo, useState } from 'react';
import { type Filter, matching } from '../../api/board.ts';
import { labelsAmong, type Status, useIssues } from '../../api/issues.ts';
import { Empty } from '../common/Empty.tsx';
import { Loading } from '../common/Loading.tsx';
import { IssueDrawer } from '../issue/IssueDrawer.tsx';
import { NewIssueDialog } from '../issue/NewIssueDialog.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import { Columns } from './Columns.tsx';
import { Toolbar } from './Toolbar.tsx';

const everything: Filter = { search: '', label: null, assignee: null };

export function BoardPage() {
  const { data: issues, isReady } = useIssues(useWorkspace().id);
  const [filter, setFilter] = useState(everything);
  const applied = useDeferredValue(filter);
  const cards = useMemo(() => matching(issues, applied), [issues, applied]);
  const labels = useMemo(() => labelsAmong(issues), [issues]);
  // The column to which the user is adding an issue.
  const [adding, setAdding] = useState<Status>();

  function content() {
    if (cards.length > 0) return <Columns cards={cards} onAdd={setAdding} />;
    if (!isReady) return <Loading />;
    return issues.length > 0 ? (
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
      <NewIssueDialog status={adding} issues={issues} onClose={() => setAdding(undefined)} />
      <IssueDrawer issues={issues} labels={labels} />
    </Stack>
  );
}
