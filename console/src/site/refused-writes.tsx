/** The writes of spokes that the hub has refused, with their values. */
import { Button, Code, Group, Text } from '@mantine/core';
import { useEffect, useRef, useState } from 'react';
import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { formatCount } from '../components/formats.ts';
import { Section } from '../components/page.tsx';
import { Failure, Loading, sentenceOf } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import { type Chosen, useRefusedCommands } from './refused-commands.ts';
import { linesOf, type Written } from './refused-values.ts';
import { Problem, Row, Rows } from './rows.tsx';

interface Refused {
  readonly id: string;
  readonly spoke: string;
  readonly reason: string;
  readonly subject: string | null;
  readonly writtenAt: string;
  readonly refusedAt: string;
  readonly writes: readonly Written[] | null;
}

interface Page {
  readonly nodes: readonly Refused[];
  readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string | null };
}

const refusedWrites = operation<{ replica: { refusedWrites: Page } }, { after: string | undefined }>(
  `query ConsoleRefusedWrites($after: String) {
    replica {
      refusedWrites(first: 5, after: $after) {
        nodes { id spoke reason subject writtenAt refusedAt writes }
        pageInfo { hasNextPage endCursor }
      }
    }
  }`,
);

interface ListProps {
  readonly count: number;
  /** The count alone stays the same if as many writes come as go. */
  readonly newestId: string | undefined;
  readonly isHub: boolean;
}

export function RefusedWrites({ count, newestId, isHub }: ListProps) {
  const { apply, dismiss } = useRefusedCommands(isHub);
  const list = useRef<HTMLDivElement>(null);
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const { data, error, isLoading, reload } = useRequest(
    refusedWrites,
    { after: cursors.at(-1) },
    { skip: count === 0 },
  );
  const { nodes = [], pageInfo } = data?.replica.refusedWrites ?? {};
  const version = `${count} ${newestId}`;
  const loadedVersion = useRef(version);
  useEffect(() => {
    if (loadedVersion.current !== version) reload();
    loadedVersion.current = version;
  }, [version, reload]);
  if (cursors.length > 0 && !isLoading && !error && nodes.length === 0) setCursors(cursors.slice(0, -1));

  /** The button that was used goes away. */
  const focusList = () => {
    list.current?.focus({ preventScroll: true });
    list.current?.closest('section')?.scrollIntoView({ block: 'nearest' });
  };
  const turn = (next: readonly string[]) => {
    setCursors(next);
    focusList();
  };
  async function run(command: typeof apply, chosen: Chosen, what: string): Promise<void> {
    if (!(await command(chosen, what))) return;
    reload();
    focusList();
  }

  // By the time of the newest one that is shown, so that one which has come since stays.
  const runOnAll = (command: typeof apply) =>
    run(command, { until: nodes[0]?.refusedAt }, formatCount(count, 'refused write'));
  const all = count > 1 && cursors.length === 0 && nodes[0] && (
    <Group gap="xs">
      {isHub && (
        <Button variant="default" size="xs" onClick={() => runOnAll(apply)}>
          Apply all
        </Button>
      )}
      <Button variant="default" size="xs" onClick={() => runOnAll(dismiss)}>
        Dismiss all
      </Button>
    </Group>
  );
  const remedy = isHub ? '' : " The hub's console can apply refused writes.";
  const description =
    count > 0 && `${formatCount(count, 'write')} that the hub has refused, and the spoke has taken back.${remedy}`;
  const older = pageInfo?.hasNextPage ? pageInfo.endCursor : null;
  return (
    <Section title="Refused writes" description={description} actions={all} flush>
      <div ref={list} tabIndex={-1} style={{ outline: 'none' }}>
        {count === 0 && (
          <Text size="sm" c="dimmed" p="md">
            None. A write that the hub refuses waits here with its values.
          </Text>
        )}
        {error && <Failure error={error} onRetry={reload} />}
        {isLoading && <Loading what="refused writes" />}
        {nodes.length > 0 && (
          <Rows>
            {nodes.map((write) => (
              <RefusedRow
                key={write.id}
                write={write}
                onApply={isHub ? () => run(apply, { ids: [write.id] }, 'this write') : undefined}
                onDismiss={() => run(dismiss, { ids: [write.id] }, 'this write')}
              />
            ))}
          </Rows>
        )}
        {(older !== null || cursors.length > 0) && (
          <Group justify="flex-end" gap="xs" px="md" pb="sm">
            <Button
              variant="default"
              size="xs"
              disabled={cursors.length === 0}
              onClick={() => turn(cursors.slice(0, -1))}
            >
              Newer
            </Button>
            <Button
              variant="default"
              size="xs"
              disabled={older === null}
              onClick={() => older && turn([...cursors, older])}
            >
              Older
            </Button>
          </Group>
        )}
      </div>
    </Section>
  );
}

interface RowProps {
  readonly write: Refused;
  /** Undefined at a spoke. */
  readonly onApply: (() => void) | undefined;
  readonly onDismiss: () => void;
}

function RefusedRow({ write, onApply, onDismiss }: RowProps) {
  const { id, spoke, reason, subject, writtenAt, refusedAt, writes } = write;
  const [isOpen, setIsOpen] = useState(false);
  const name = (
    <Text>
      <b>{spoke}</b>
      {subject !== null && `, by ${subject}`}
    </Text>
  );
  const actions = (
    <>
      <Button variant="default" size="xs" miw={100} aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
        {isOpen ? 'Hide' : 'Show'} values
      </Button>
      {onApply && (
        <Button variant="default" size="xs" aria-label={`Apply: ${id}`} onClick={onApply}>
          Apply
        </Button>
      )}
      <Button variant="default" size="xs" aria-label={`Dismiss: ${id}`} onClick={onDismiss}>
        Dismiss
      </Button>
    </>
  );
  const figures = { Written: <Time value={writtenAt} />, Refused: <Time value={refusedAt} /> };
  return (
    <Row name={name} figures={figures} actions={actions}>
      <Problem>{sentenceOf(reason)}</Problem>
      {isOpen && (
        <Code block style={{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>
          {[id, ...(writes === null ? ['The values are too large to show.'] : linesOf(writes))].join('\n')}
        </Code>
      )}
    </Row>
  );
}
