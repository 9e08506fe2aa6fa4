/** The preview of an undo, and then its result. */
import { Button, Group, Stack, Text } from '@mantine/core';
import { useEffect, useState } from 'react';
import { readKeypath } from '../../../replica/values/keypath.ts';
import { useApi } from '../api/api.tsx';
import { Dialog } from '../components/dialog.tsx';
import { formatCount } from '../components/formats.ts';
import { Lines } from '../components/lines.tsx';
import { Failure } from '../components/states.tsx';
import { useDefinitions } from '../document/definition.ts';
import { nameAt, rootOf } from '../document/edits/fields.ts';
import { Comparison } from './comparison.tsx';
import { type Outcome, type UndoReport, undoAll } from './undo.ts';

interface UndoDialogProps {
  /** Newest first. */
  readonly transactions: readonly string[];
  onAnswer(): void;
  onClose(): void;
}

const sumOf = <Key extends string>(items: readonly Record<Key, number>[], key: Key) =>
  items.reduce((sum, item) => sum + item[key], 0);

export function UndoDialog({ transactions, onAnswer, onClose }: UndoDialogProps) {
  const api = useApi();
  const [isPreview, setIsPreview] = useState(true);
  const [outcome, setOutcome] = useState<Outcome>();
  useEffect(() => void undoAll(api, transactions, true).then(setOutcome), [api, transactions]);
  async function run(dryRun: boolean) {
    setIsPreview(dryRun);
    setOutcome(undefined);
    setOutcome(await undoAll(api, transactions, dryRun));
    if (!dryRun) onAnswer();
  }
  const { reports = [], error, isPartial } = outcome ?? {};
  const mayUndo = isPreview && sumOf(reports, 'restored') > 0;
  // The result must not arrive where nobody sees it.
  const close = () => (isPreview || outcome) && onClose();
  const notes = [
    mayUndo &&
      transactions.length > 1 &&
      'Each transaction is previewed alone. If they depend on each other, fewer fields are skipped.',
    isPartial === true && 'This previews the first part of a large transaction. The undo takes all parts.',
    reports.some(({ cascades }) => cascades.length > 0) && 'The hub then restores what onRemove took along there.',
    !isPreview && error !== undefined && 'Trying again is safe: an undo counts once.',
  ];
  return (
    <Dialog title={`Undo ${formatCount(transactions.length, 'transaction')}`} onClose={close}>
      <Text fw={600} role="status">
        {statusOf(outcome, isPreview)}
      </Text>
      {error && <Failure error={error} onRetry={() => run(true)} />}
      <Report {...{ reports, notes }} />
      <Group justify="flex-end" gap="xs" pos="sticky" bottom={0} py="xs" bg="var(--mantine-color-body)">
        <Button variant="default" data-autofocus onClick={close}>
          {isPreview ? 'Cancel' : 'Done'}
        </Button>
        <Button aria-disabled={!mayUndo} data-disabled={!mayUndo || undefined} onClick={() => mayUndo && run(false)}>
          Undo
        </Button>
      </Group>
    </Dialog>
  );
}

function statusOf(outcome: Outcome | undefined, isPreview: boolean): string {
  if (outcome === undefined) return isPreview ? 'Preparing the preview…' : 'Undoing…';
  const { reports, error, isPartial } = outcome;
  const counts = reports.flatMap((report) => report.counts);
  const part = (verb: string, count: number) =>
    count === 0 ? [] : [`${verb} ${isPartial ? 'at least ' : ''}${formatCount(count, 'document')}`];
  const parts = [
    ...part(isPreview ? 'restore' : 'restored', sumOf(counts, 'created') + sumOf(counts, 'updated')),
    ...part(isPreview ? 'remove' : 'removed', sumOf(counts, 'removed')),
  ].join(' and ');
  if (parts !== '') return `${isPreview ? 'This would' : 'The undo'} ${parts}${error ? ' before this failure' : ''}.`;
  if (error) return isPreview ? 'This cannot be undone now.' : 'The server has not confirmed the undo.';
  return sumOf(reports, 'skippedCount') > 0 ? 'Nothing can be restored.' : 'Nothing is left to undo.';
}

const reasons: Readonly<Record<string, string>> = {
  WRITTEN_SINCE: 'somebody has written it since',
  REMOVED_SINCE: 'the document was removed since. Undo its removal first',
  REFERRED_TO: 'a later write refers to it',
  TARGET_MISSING: 'it refers to a document that is gone. Bring that back first',
  EXPIRED: 'it has expired',
  REQUIRED: 'the field is required, and had no value before',
  CONFLICT: 'only the shown value of its conflict comes back',
  UNCERTAIN: 'a former value may be missing. The history has it',
};

const effects = [
  ['created', 'Brought back'],
  ['updated', 'Changed back'],
  ['removed', 'Removed'],
] as const;

const [mostSkips, mostSamples] = [100, 3];

function Report({ reports, notes }: Readonly<{ reports: readonly UndoReport[]; notes: readonly (string | false)[] }>) {
  const { definitions } = useDefinitions();
  const rootIn = (collection: string) => rootOf(definitions?.get(collection));
  const counts = reports.flatMap((report) => report.counts);
  const totals = [...new Set(counts.map(({ collection }) => collection))].flatMap((name) =>
    effects.map(([kind, words]) => {
      const count = sumOf(
        counts.filter(({ collection }) => collection === name),
        kind,
      );
      return count > 0 && `${words}: ${formatCount(count, 'document')} of ${name}`;
    }),
  );
  const skips = reports
    .flatMap(({ skipped }) => skipped)
    .slice(0, mostSkips)
    .map(({ collection, id, path, reason }) => {
      const field = path === null ? '' : `, ${nameAt(rootIn(collection), readKeypath(path))}`;
      return `${collection} / ${id}${field}: ${reasons[reason] ?? reason}`;
    });
  const unlisted = sumOf(reports, 'skippedCount') - skips.length;
  const samples = reports.flatMap((report) => report.samples).slice(0, mostSamples);
  return (
    <>
      <Lines lines={[...totals, ...notes]} />
      <Lines title="Skipped" lines={[...skips, unlisted > 0 && `and ${formatCount(unlisted)} more`]} />
      {samples.map(({ collection, id, before, after }, index) => (
        <Stack key={String(index)} gap={4}>
          <Text fw={600}>
            {sumOf(reports, 'restored') > samples.length && 'For example, '}
            <bdi>{collection}</bdi> / <bdi>{id}</bdi>
          </Text>
          <Comparison root={rootIn(collection)} {...{ before, after }} heads={['Now', 'After the undo']} />
        </Stack>
      ))}
    </>
  );
}
