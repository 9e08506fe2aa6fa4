import { Drawer } from '@mantine/core';
import { FileQuestion } from 'lucide-react';
import { useLocation, useRoute } from 'wouter';
import { useIssue } from '../../api/issues.ts';
import { Empty } from '../common/Empty.tsx';
import { Loaded } from '../common/Loaded.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import { IssueDetails } from './IssueDetails.tsx';

/** Shows the issue whose number is in the address. */
export function IssueDrawer() {
  const [, navigate] = useLocation();
  const [isOpen, parameters] = useRoute(/^\/issues\/(?<number>\d{1,9})$/);
  const number = Number(parameters?.number);
  return (
    <Drawer
      opened={isOpen}
      onClose={() => navigate('/')}
      title={isOpen && `Issue #${number}`}
      position="right"
      size={640}
    >
      {isOpen && <LiveIssue key={number} number={number} />}
    </Drawer>
  );
}

function LiveIssue({ number }: { readonly number: number }) {
  return (
    <Loaded live={useIssue(useWorkspace().id, number)}>
      {(issue) =>
        issue ? (
          <IssueDetails issue={issue} />
        ) : (
          <Empty icon={FileQuestion} title="There is no such issue" hint="Somebody may have deleted it." />
        )
      }
    </Loaded>
  );
}
