/** A page of versions. The list is not live, so that no row moves while the admin aims at its Undo. */
import { Button, Group, NativeSelect, Switch } from '@mantine/core';
import { History } from 'lucide-react';
import { useState } from 'react';
import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { Section } from '../components/page.tsx';
import { Empty, Failure, Loading } from '../components/states.tsx';
import { type Changes, useAddress } from '../data/address.ts';
import { useDefinition } from '../document/definition.ts';
import type { DocumentName } from '../document/operations.ts';
import { Rows } from '../site/rows.tsx';
import { UndoDialog } from './undo-dialog.tsx';
import { type Version, VersionRow } from './version-row.tsx';

const historyQuery = operation<
  { history: { nodes: readonly Version[]; pageInfo: { hasNextPage: boolean; endCursor: string } } },
  { collection: string; id?: string; kind?: string; perTransaction?: number; after?: string }
>(`query ConsoleHistory($collection: String!, $id: ID, $kind: VersionKind, $perTransaction: Int, $after: String) {
  history(collection: $collection, id: $id, kind: $kind, perTransaction: $perTransaction, first: 20, after: $after) {
    nodes {
      transaction transactionSize time writtenAt subject authorKind kind collection documentId paths before after
      undoes isUndone isFromHub conflicts { path retained { value } }
    }
    pageInfo { hasNextPage endCursor }
  }
}`);

const kinds = [
  { value: '', label: 'All changes' },
  { value: 'REMOVED', label: 'Removed' },
  { value: 'UPDATED', label: 'Updated' },
  { value: 'CREATED', label: 'Created' },
];

/** @param id empty for the whole collection */
export function VersionList({ collection, id, mayUndo }: DocumentName & { readonly mayUndo: boolean }) {
  const [parameters, change] = useAddress();
  const { definition } = useDefinition(collection);
  const kind = parameters.get('kind') ?? undefined;
  const perTransaction = id === '' && !parameters.has('each') ? 1 : undefined;
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const { data, error, isLoading, reload } = useRequest(historyQuery, {
    collection,
    id: id || undefined,
    kind,
    perTransaction,
    after: cursors.at(-1),
  });
  const { nodes = [], pageInfo } = data?.history ?? {};
  /** The place in the list, by transaction: the newest is undone first. */
  const [selected, setSelected] = useState<ReadonlyMap<string, number>>(new Map());
  const [undoing, setUndoing] = useState<readonly string[]>();
  const toggle = (transaction: string, index: number) => {
    const next = new Map(selected);
    if (!next.delete(transaction)) next.set(transaction, cursors.length + index / nodes.length);
    setSelected(next);
  };
  const restart = (changes: Changes = {}) => {
    change(changes, { replace: true });
    setCursors([]);
    setSelected(new Map());
    reload();
  };
  const actions = (
    <>
      {id === '' && (
        <Switch
          size="xs"
          label="Each document"
          checked={!perTransaction}
          onChange={() => restart({ each: perTransaction && '' })}
        />
      )}
      <NativeSelect
        size="xs"
        aria-label="Kind"
        data={kinds}
        value={kind ?? ''}
        onChange={({ target }) => restart({ kind: target.value || undefined })}
      />
      <Action name="Refresh" onClick={() => restart()} />
      {mayUndo && (
        <Action
          name={`Undo ${selected.size || 'the'} selected…`}
          onClick={
            selected.size > 0 &&
            (() => setUndoing([...selected].sort(([, a], [, b]) => a - b).map(([transaction]) => transaction)))
          }
        />
      )}
    </>
  );
  return (
    <Section
      title={id ? 'Versions' : kind === 'REMOVED' ? 'Recently removed' : 'Recent changes'}
      actions={actions}
      flush
    >
      {error && <Failure error={error} onRetry={() => restart()} />}
      {isLoading && <Loading what="the versions" />}
      {data && nodes.length === 0 && (
        <Empty icon={History} title={mayUndo ? 'The history has no such version' : 'This user sees no such version'} />
      )}
      <Rows>
        {nodes.map((version, index) => {
          const { transaction, documentId, kind } = version;
          return (
            <VersionRow
              key={`${transaction} ${kind} ${documentId}`}
              {...{ version, definition }}
              isDetailed={id !== ''}
            >
              {mayUndo && (
                <>
                  <input
                    type="checkbox"
                    aria-label="Select the transaction"
                    checked={selected.has(transaction)}
                    onChange={() => toggle(transaction, index)}
                  />
                  <Action name="Undo…" onClick={() => setUndoing([transaction])} />
                </>
              )}
            </VersionRow>
          );
        })}
      </Rows>
      <Group justify="center" gap="xs" p="xs">
        <Action name="Newer" onClick={cursors.length > 0 && (() => setCursors(cursors.slice(0, -1)))} />
        <Action
          name="Older"
          onClick={pageInfo?.hasNextPage === true && (() => setCursors([...cursors, pageInfo.endCursor]))}
        />
      </Group>
      {undoing && <UndoDialog transactions={undoing} onAnswer={restart} onClose={() => setUndoing(undefined)} />}
    </Section>
  );
}

/** Unlike `disabled`, a false `onClick` leaves the focus on the button. */
const Action = ({ name, onClick }: { readonly name: string; readonly onClick: false | (() => void) }) => (
  <Button
    variant="default"
    size="xs"
    aria-disabled={!onClick}
    data-disabled={!onClick || undefined}
    onClick={onClick || undefined}
  >
    {name}
  </Button>
);
