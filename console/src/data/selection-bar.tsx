/** What can be done with the selected rows. */
import { Button, Group, Progress, Text } from '@mantine/core';
import { Trash2 } from 'lucide-react';
import { useEffect, useRef, useState } from 'react';
import { useApi } from '../api/api.tsx';
import { confirm } from '../components/confirm.tsx';
import { formatCount } from '../components/formats.ts';
import { notify } from '../components/notify.ts';
import { wayBack } from '../history/status.ts';
import { ExportMenu } from '../transfer/export-menu.tsx';
import classes from './data.module.css';
import { allOf, type TableQuery } from './query.ts';
import { remove } from './removal.ts';
import { matchCount } from './row-reader.ts';
import { everything, nothing, type Selection, sizeOf } from './selection.ts';

interface Removing {
  readonly removed: number;
  readonly count: number;
}

export function useRemoval(onRemoved: () => void) {
  const api = useApi();
  const [progress, setProgress] = useState<Removing>();
  const isStopped = useRef(false);
  const stop = useRef(() => {
    isStopped.current = true;
  }).current;
  // A removal must not go on where nobody sees it.
  useEffect(() => stop, [stop]);

  async function start(query: TableQuery, selection: Selection): Promise<void> {
    const { collection, where, search } = query;
    let removed = 0;
    try {
      const counted = selection.isAll ? await api.request(matchCount, { collection, where, search }) : undefined;
      const count = sizeOf(selection, counted?.documents.totalCount ?? 0);
      const title = `Remove ${formatCount(count, 'document')}?`;
      const message = `This removes ${count === 1 ? 'it' : 'them'} from ${collection} on every replica, with all that onRemove takes along. ${await wayBack(api)}`;
      if (count === 0 || !(await confirm({ title, message, action: 'Remove' }))) return;
      isStopped.current = false;
      setProgress({ removed, count });
      for await (const some of remove(api, query, selection, count)) {
        removed += some;
        setProgress({ removed, count });
        if (isStopped.current) break;
      }
      notify(`Removed ${removed === count ? '' : `${formatCount(removed)} of `}${formatCount(count, 'document')}`);
      onRemoved();
    } catch (error) {
      notify(`The removal failed after ${formatCount(removed, 'document')}`, error);
    } finally {
      setProgress(undefined);
    }
  }
  return { progress, start, stop };
}

interface SelectionBarProps {
  readonly query: TableQuery;
  readonly selection: Selection;
  readonly total: number;
  readonly removal: ReturnType<typeof useRemoval>;
  readonly onChange: (selection: Selection) => void;
}

function exported(query: TableQuery, { isAll, ids }: Selection) {
  if (!isAll) return { ...query, ids: [...ids] };
  return ids.size === 0 ? query : { ...query, where: allOf([query.where, { not: { path: '_id', in: [...ids] } }]) };
}

export function SelectionBar({ query, selection, total, removal, onChange }: SelectionBarProps) {
  const size = sizeOf(selection, total);
  const { progress } = removal;
  if (progress !== undefined) {
    return (
      <Group className={classes.selection} gap="sm">
        <Text size="sm" fw={500} role="status">
          Removed {formatCount(progress.removed)} of {formatCount(progress.count)}
        </Text>
        <Progress value={(100 * progress.removed) / progress.count} w={100} color="red" aria-label="Removed" />
        <Button variant="default" size="xs" onClick={removal.stop}>
          Stop
        </Button>
      </Group>
    );
  }
  if (size === 0) return null;
  return (
    <Group className={classes.selection} gap={6}>
      <Text size="sm" fw={500} role="status" mr={4}>
        {formatCount(size)} selected
      </Text>
      {size < total && (
        <Button variant="subtle" size="xs" px="xs" onClick={() => onChange(everything)}>
          Select all {formatCount(total)}
          {(query.where ?? query.search) !== undefined && ' that match'}
        </Button>
      )}
      <Button variant="subtle" color="gray" size="xs" px="xs" onClick={() => onChange(nothing)}>
        Clear
      </Button>
      <ExportMenu selection={exported(query, selection)}>Export these</ExportMenu>
      <Button
        variant="light"
        color="red"
        size="xs"
        leftSection={<Trash2 size={14} aria-hidden />}
        onClick={() => void removal.start(query, selection)}
      >
        Remove
      </Button>
    </Group>
  );
}
