/** An import: first a look at how the file is read, then the progress and the outcome. */
import { Alert, Button, Group, Modal, NativeSelect, Progress, SimpleGrid, Stack, Text, TextInput } from '@mantine/core';
import { useDebouncedValue, useForceUpdate, useWindowEvent } from '@mantine/hooks';
import { useCallback, useEffect, useEffectEvent, useMemo, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import type { Document } from '../../../cli/client/reading.ts';
import { proposalOfFile } from '../../../cli/infer/proposals.ts';
import type { Proposal } from '../../../cli/infer/survey.ts';
import { useApi } from '../api/api.tsx';
import { asError } from '../api/errors.ts';
import { formatBytes, formatCount } from '../components/formats.ts';
import { Failure, Loading } from '../components/states.tsx';
import { useCollectionName } from '../data/address.ts';
import { flags, flagsOf, type Typed, withControls } from './flags.ts';
import { type FileImport, importFile, newReport, previewOf, type Report } from './import-file.ts';
import { Findings, PreviewTable } from './import-tables.tsx';
import { type Propose, ProposedDefinition, type Saving, useProposal, useSaving } from './proposal.tsx';
import { sourceOf } from './source.ts';
import { type Target, targetOf } from './target.ts';
import classes from './transfer.module.css';

interface ImportDialogProps {
  readonly file: File;
  /** The collection whose table is open. */
  readonly collection: string | undefined;
  readonly onClose: () => void;
}

export default function ImportDialog({ file, collection, onClose }: ImportDialogProps) {
  const [{ work, proposal }, setChosen] = useState<{ work?: FileImport; proposal?: Proposal | undefined }>({});
  const saving = useSaving();
  const { report, isRunning, error, start, stop } = useImport();
  const [, navigate] = useLocation();
  const shown = useCollectionName();
  // The table opens behind the dialog, and fills while the import runs.
  const filled = report.progress.imported > 0 ? work?.collection : undefined;
  const show = useEffectEvent((name: string) => name === shown || navigate(`/data/${encodeURIComponent(name)}`));
  useEffect(() => {
    if (filled !== undefined) show(filled);
  }, [filled]);
  const begin: OfferProps['onImport'] = (chosen, proposed) => {
    setChosen({ work: chosen, proposal: proposed });
    start(chosen);
  };
  return (
    <Modal
      opened
      onClose={() => isRunning || onClose()}
      withCloseButton={!isRunning}
      closeOnClickOutside={false}
      size={760}
      title={`Import ${file.name}`}
      styles={{ title: { overflowWrap: 'anywhere' } }}
    >
      {work === undefined ? (
        <Offer file={file} collection={collection} onClose={onClose} onImport={begin} saving={saving} />
      ) : (
        <Stack>
          <Outcome work={work} report={report} isRunning={isRunning} />
          {error && <Failure title="The import did not finish" error={withControls(error.message)} />}
          <Findings report={report} />
          {proposal && !isRunning && (
            <ProposedDefinition collection={work.collection} proposal={proposal} saving={saving} />
          )}
          <Group justify="flex-end" gap="xs">
            {!isRunning && report.progress.next && (
              <Button variant="default" onClick={() => start(work)}>
                Continue from {report.unit} {formatCount(report.progress.next.number)}
              </Button>
            )}
            <Button autoFocus variant={isRunning ? 'default' : 'filled'} onClick={isRunning ? stop : onClose}>
              {isRunning ? 'Stop' : 'Done'}
            </Button>
          </Group>
        </Stack>
      )}
    </Modal>
  );
}

function useImport() {
  const [report] = useState(newReport);
  const [state, setState] = useState<{ isRunning: boolean; error?: Error }>({ isRunning: false });
  const running = useRef<AbortController>(undefined);
  const showProgress = useForceUpdate();
  useEffect(() => () => running.current?.abort(), []);
  useWindowEvent('beforeunload', (event) => state.isRunning && event.preventDefault());
  const start = (work: FileImport) => {
    running.current = new AbortController();
    setState({ isRunning: true });
    importFile(work, report, running.current.signal, showProgress).then(
      () => setState({ isRunning: false }),
      (error: unknown) => setState({ isRunning: false, error: asError(error) }),
    );
  };
  return { report, ...state, start, stop: () => running.current?.abort() };
}

function Outcome({ work, report, isRunning }: { work: FileImport; report: Report; isRunning: boolean }) {
  const { imported, rejected, withNewId, repeated, next } = report.progress;
  const bytes = report.bytesRead * (report.shareGiven?.() ?? 1);
  const share = next === undefined ? 1 : imported + rejected === 0 ? 0 : bytes / work.file.size;
  const state = isRunning ? 'Importing… ' : next === undefined ? '' : 'Stopped. ';
  return (
    <Stack gap="xs">
      <Text role="status" aria-busy={isRunning} fw={500} style={{ overflowWrap: 'anywhere' }}>
        {state}
        {formatCount(imported, 'document')} imported into {work.collection}, {formatCount(rejected)} rejected
      </Text>
      <Progress aria-label="Progress" value={Math.round(100 * share)} color={next === undefined ? 'teal' : 'tide'} />
      {withNewId > 0 && (
        <Text c="dimmed">
          {formatCount(withNewId)} had no _id and got a new one: another import would add them again.
        </Text>
      )}
      {repeated > 0 && (
        <Text c="dimmed">{formatCount(repeated)} had the _id of an earlier one, and went into the same document.</Text>
      )}
    </Stack>
  );
}

interface Preview {
  readonly work: FileImport;
  readonly report: Report;
  readonly documents?: readonly Document[];
  readonly error?: Error;
}

/** Reads the beginning of the file again after each change. @returns the latest reading */
function usePreview(typing: FileImport): Preview | undefined {
  const [work] = useDebouncedValue(typing, 250);
  const [preview, setPreview] = useState<Preview>();
  useEffect(() => {
    if (work.collection === '') return undefined;
    const stop = new AbortController();
    const report = newReport();
    previewOf(work, report, stop.signal).then(
      (documents) => stop.signal.aborted || setPreview({ work, report, documents }),
      (error: unknown) => stop.signal.aborted || setPreview({ work, report, error: asError(error) }),
    );
    return () => stop.abort();
  }, [work]);
  return preview;
}

interface OfferProps extends ImportDialogProps {
  readonly saving: Saving;
  /** @param proposal for a new collection */
  readonly onImport: (work: FileImport, proposal: Proposal | undefined) => void;
}

function Offer(props: OfferProps) {
  const { file, collection } = props;
  const api = useApi({ asAdmin: true });
  const [target, setTarget] = useState<Target | Error>();
  useEffect(() => {
    if (target !== undefined) return undefined;
    const stop = new AbortController();
    void targetOf(api, file, collection, stop.signal)
      .catch(asError)
      .then((found) => stop.signal.aborted || setTarget(found));
    return () => stop.abort();
  }, [api, file, collection, target]);
  if (target === undefined) return <Loading what="the file" />;
  if (target instanceof Error) return <Failure error={target} onRetry={() => setTarget(undefined)} />;
  return <Choices {...props} offered={target} />;
}

/** Reads the whole file again after each change of an option. */
function useProposalOf(file: File, typing: Typed, isWanted: boolean) {
  const [typed] = useDebouncedValue(typing, 250);
  const propose = useCallback<Propose>(
    async (stopped) => {
      const source = sourceOf(file, () => stopped.throwIfAborted());
      return proposalOfFile(source, { idField: undefined, ...flagsOf(typed), stopped, warn: () => {} });
    },
    [file, typed],
  );
  const found = useProposal(isWanted ? propose : undefined);
  // The preview says what is wrong with the file.
  return { proposal: found instanceof Error ? undefined : found, isRead: typed === typing && found !== undefined };
}

const makesNew = 'The import makes this new collection.';
const merges = 'A document whose _id exists already is merged into the stored one.';

function Choices(props: OfferProps & { readonly offered: Target }) {
  const { file, collection: open, offered, saving, onClose, onImport } = props;
  const api = useApi({ asAdmin: true });
  const [collection, setCollection] = useState(offered.collection);
  const [chosen, setChosen] = useState<Typed>({});
  const isNew = !offered.existing.has(collection);
  const { proposal, isRead } = useProposalOf(file, chosen, isNew);
  const idField = proposal?.idField ?? (collection === offered.collection ? offered.idField : undefined);
  const typed = useMemo(() => (idField === undefined ? chosen : { '--id': idField, ...chosen }), [idField, chosen]);
  const work = useMemo(() => ({ api, file, collection, typed }), [api, file, collection, typed]);
  const preview = usePreview(work);
  const { documents, error, report } = preview ?? {};
  const problems = [error, ...(report?.rejections ?? [])].map((each) => each?.message ?? '');
  const namesControl = [...problems, ...(report?.warnings.values() ?? [])].some((text) => withControls(text) !== text);
  const isEmpty = documents?.length === 0 && report?.rejections.length === 0;
  const isReady =
    preview?.work === work && documents !== undefined && !isEmpty && (isRead || !isNew) && !saving.isRunning;
  // The options open once by themselves, when a message names one.
  const [isOpen, setIsOpen] = useState<boolean>();
  if (isOpen === undefined && namesControl) setIsOpen(true);
  return (
    <Stack
      component="form"
      onSubmit={(event) => {
        event.preventDefault();
        if (isReady) onImport(work, proposal);
      }}
    >
      <TextInput
        label="Collection"
        description={`${isNew ? makesNew : merges}${typed['--id'] ? ` The _id is taken from ${typed['--id']}.` : ''}`}
        autoFocus
        data-autofocus
        value={collection}
        onChange={({ target }) => setCollection(target.value)}
        error={collection === '' && 'Name a collection. It need not exist yet.'}
      />
      {open !== undefined && open !== offered.collection && open !== collection && (
        <Group gap="xs">
          <Text c="dimmed">The file does not seem to have the fields of {open}.</Text>
          <Button variant="default" size="compact-xs" onClick={() => setCollection(open)}>
            Use {open} anyway
          </Button>
        </Group>
      )}
      {preview === undefined && collection !== '' && <Loading what="the file" />}
      {error && <Failure title="The file cannot be read like this" error={withControls(error.message)} />}
      {isEmpty && <Alert color="orange">The file has no documents.</Alert>}
      {documents && documents.length > 0 && <PreviewTable documents={documents} />}
      {report && <Findings report={report} />}
      <details
        className={classes.options}
        open={isOpen}
        onToggle={({ currentTarget }) => setIsOpen(currentTarget.open)}
      >
        <summary>How to read the file</summary>
        <FlagFields typed={typed} onChange={(name, value) => setChosen({ ...chosen, [name]: value })} />
      </details>
      {proposal && collection !== '' && (
        <ProposedDefinition collection={collection} proposal={proposal} saving={saving} />
      )}
      <Group justify="flex-end" gap="xs" className={classes.footer}>
        <Text c="dimmed" mr="auto">
          {formatBytes(file.size)}
        </Text>
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" disabled={!isReady}>
          Import
        </Button>
      </Group>
    </Stack>
  );
}

function FlagFields({ typed, onChange }: { readonly typed: Typed; onChange(name: string, value: string): void }) {
  return (
    <SimpleGrid cols={{ base: 2, sm: 4 }} spacing="xs" mt="xs">
      {flags.map(({ name, label, choices, example }) => {
        const field = {
          size: 'xs',
          label,
          value: typed[name] ?? '',
          onChange: ({ target }: { target: { value: string } }) => onChange(name, target.value),
        };
        return choices ? (
          <NativeSelect key={name} {...field} data={[{ value: '', label: 'automatic' }, ...choices]} />
        ) : (
          <TextInput key={name} {...field} placeholder={`e.g. ${example}`} />
        );
      })}
    </SimpleGrid>
  );
}
