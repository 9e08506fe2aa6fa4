import { Button, Group } from '@mantine/core';
import { Link, useRoute } from 'wouter';
import { SyncState } from './SyncState.tsx';
import classes from './shell.module.css';
import { UserMenu } from './UserMenu.tsx';
import { WorkspaceMenu } from './WorkspaceMenu.tsx';

export function Header({ workspaceId }: { readonly workspaceId: string }) {
  const [isMembers] = useRoute('/members');
  return (
    <header className={classes.header}>
      <WorkspaceMenu workspaceId={workspaceId} />
      <Group component="nav" gap={4} wrap="nowrap">
        <Tab href="/" label="Board" isCurrent={!isMembers} />
        <Tab href="/members" label="Members" isCurrent={isMembers} />
      </Group>
      <SyncState />
      <UserMenu />
    </header>
  );
}

function Tab({
  href,
  label,
  isCurrent,
}: {
  readonly href: string;
  readonly label: string;
  readonly isCurrent: boolean;
}) {
  return (
    <Button
      component={Link}
      href={href}
      size="compact-sm"
      h={32}
      px="sm"
      variant={isCurrent ? 'light' : 'subtle'}
      color={isCurrent ? undefined : 'gray'}
      aria-current={isCurrent && 'page'}
    >
      {label}
    </Button>
  );
}
