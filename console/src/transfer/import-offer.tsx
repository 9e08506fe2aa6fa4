/** The first step of an import: where the file goes, how it is read, and which definition it gets. */
import { Alert, Button, Group, Stack, Text, TextInput } from '@mantine/core';
import { type FormEvent, type ReactNode, useEffect, useMemo, useState } from 'react';
import { fieldOf } from '../../../cli/infer/proposals.ts';
import type { Proposal } from '../../../cli/infer/survey.ts';
import { useApi } from '../api/api.tsx';
import { asError } from '../api/errors.ts';
import { formatBytes } from '../components/formats.ts';
import { Failure, Loading } from '../components/states.tsx';
import { FlagFields, useAskedFlags } from './flag-fields.tsx';
import { flags, type Typed, withControls } from './flags.ts';
import type { FileImport } from './import-file.ts';
import { Findings, PreviewTable } from './import-tables.tsx';
import { ProposedDefinition } from './proposal.tsx';
import { type Target, targetOf } from './target.ts';
import classes from './transfer.module.css';
import { usePreview, useProposalOf } from './use-reading.ts';
import { useSaving } from './use-saving.ts';

export interface ChosenFile {
  readonly file: File;
  /** The collection whose table is open. */
  readonly collection: string | undefined;
  /** The options with which the dialog begins. */
  readonly typed?: Typed;
}

export interface Accepted {
  readonly work: FileImport;
  /** The file that got the collection's definition. */
  readonly savedIn: string | undefined;
  /** By their topics. */
  readonly seenWarnings: ReadonlyMap<string, string>;
}

interface OfferProps extends ChosenFile {
  onAccept(accepted: Accepted): void;
  onClose(): void;
}

export function Offer(props: OfferProps) {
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

/** What an import with these choices would do. */
function usePlan(file: File, collection: string, chosen: Typed, offered: Target) {
  const api = useApi({ asAdmin: true });
  const isNew = !offered.existing.has(collection);
  const { proposal, ...proposing } = useProposalOf(file, chosen, isNew);
  const saving = useSaving(collection, proposal);
  const idField = proposal?.idField;
  const finding = collection === offered.collection ? offered.finding : undefined;
  const fields = saving.change && proposal?.fields;
  const work = useMemo((): FileImport => {
    const usual = idField === undefined ? finding : { '--id': idField };
    const typed = chosen['--id'] || chosen['--match'] ? chosen : { ...usual, ...chosen };
    return { api, file, collection, typed, proposed: fields && fieldOf({ kind: 'map', fields }) };
  }, [api, file, collection, idField, finding, chosen, fields]);
  const preview = usePreview(work);
  const isSettled = preview?.work === work && !proposing.isLoading && !saving.isLoading && !saving.isRunning;
  const warnings = new Map([...(proposing.warnings ?? []), ...(preview?.report.warnings ?? [])]);
  return { isNew, proposal, proposalError: proposing.error, saving, work, preview, warnings, isSettled };
}

const makesNew = 'The import makes this new collection.';
const merges = 'A document whose _id exists already is merged into the stored one.';

function originOfIds({ '--id': idField, '--match': match }: Typed): string {
  if (match) return ` A row updates the document with the same ${match}.`;
  return idField ? ` The _id is taken from ${idField}.` : '';
}

function Choices(props: OfferProps & { readonly offered: Target }) {
  const { file, collection: open, offered, onClose, onAccept } = props;
  const [collection, setCollection] = useState(offered.collection);
  const [chosen, setChosen] = useState(props.typed ?? {});
  const choose = (name: string, value: string) => setChosen({ ...chosen, [name]: value });
  const plan = usePlan(file, collection, chosen, offered);
  const { proposal, proposalError, saving, work, preview, warnings } = plan;
  const { documents, error, report } = preview ?? {};
  const problems = [error, proposalError, ...(report?.rejections ?? [])].map((each) => each?.message ?? '');
  const asked = useAskedFlags([...problems, ...warnings.values()], chosen);
  const others = flags.filter((flag) => !asked.includes(flag));
  const isEmpty = documents?.length === 0 && report?.rejections.length === 0;
  const isReadable = documents !== undefined && !isEmpty;
  const isReady = plan.isSettled && isReadable;
  const idField = work.typed['--id'];
  const offeredId = proposal?.idField ?? proposal?.offeredId;

  const accept = (savedIn?: string) =>
    onAccept({ work: { ...work, proposed: undefined }, savedIn, seenWarnings: warnings });
  function submit(event: FormEvent) {
    event.preventDefault();
    if (!isReady) return;
    if (saving.change) void saving.save(accept);
    else accept();
  }
  return (
    <Stack component="form" gap="sm" onSubmit={submit}>
      <Stack gap="sm" inert={saving.isRunning}>
        <TextInput
          label="Collection"
          description={`${plan.isNew ? makesNew : merges}${originOfIds(work.typed)}`}
          autoFocus
          data-autofocus
          value={collection}
          onChange={({ target }) => setCollection(target.value)}
          error={collection === '' && 'Name a collection. It need not exist yet.'}
        />
        {open !== undefined && open !== offered.collection && open !== collection && (
          <Hint action={`Use ${open} anyway`} onClick={() => setCollection(open)}>
            The file does not seem to have the fields of {open}.
          </Hint>
        )}
        {idField && plan.isNew && (
          <Hint action="Keep the file’s order" onClick={() => choose('--id', '')}>
            The rows will be sorted by {idField}, and another import will update them.
          </Hint>
        )}
        {!idField && documents?.some((document) => !('_id' in document)) && (
          <Hint action={offeredId && `Use ${offeredId} as the _id`} onClick={() => choose('--id', offeredId ?? '')}>
            The rows get new ids, so another import of this file would add them again.
          </Hint>
        )}
        {preview === undefined && collection !== '' && <Loading what="the file" />}
        {error && <Failure title="The file cannot be read like this" error={withControls(error.message)} />}
        {proposalError && isReadable && (
          <Failure title="There is no proposed definition" error={withControls(proposalError.message)} />
        )}
        {isEmpty && <Alert color="orange">The file has no documents.</Alert>}
        {report && <Findings report={{ ...report, warnings }} />}
        {asked.length > 0 && <FlagFields title="Open questions" shown={asked} typed={work.typed} onChange={choose} />}
        {proposal && collection !== '' && (
          <>
            <ProposedDefinition collection={collection} proposal={proposal} saving={saving} />
            <WithoutDefinition proposal={proposal} />
          </>
        )}
        {documents && documents.length > 0 && <PreviewTable documents={documents} />}
        <details className={classes.options}>
          <summary>How to read the file</summary>
          <FlagFields title="Options" shown={others} typed={work.typed} onChange={choose} />
        </details>
      </Stack>
      <Group justify="flex-end" gap="xs" className={classes.footer}>
        <Text c="dimmed" mr="auto" aria-live="polite">
          {saving.isRunning ? 'Saving, and restarting the server…' : formatBytes(file.size)}
        </Text>
        {saving.change && (
          <Button variant="subtle" px="xs" disabled={!isReady} onClick={() => accept()}>
            Import only
          </Button>
        )}
        <Button variant="default" visibleFrom="xs" disabled={saving.isRunning} onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" disabled={!isReady} loading={saving.isRunning}>
          {saving.change ? 'Save and import' : 'Import'}
        </Button>
      </Group>
    </Stack>
  );
}

interface HintProps {
  readonly children: ReactNode;
  /** The label of its button. */
  readonly action: string | undefined;
  onClick(): void;
}

const Hint = ({ children, action, onClick }: HintProps) => (
  <Group gap="xs">
    <Text c="dimmed">{children}</Text>
    {action && (
      <Button variant="default" size="compact-xs" onClick={onClick}>
        {action}
      </Button>
    )}
  </Group>
);

/** What an import loses if it comes before the definition. */
const WithoutDefinition = ({ proposal: { fields, convertedKeys } }: { readonly proposal: Proposal }) => (
  <>
    {convertedKeys.length > 0 && (
      <Text c="dimmed">
        The definition must be in use before the import, which then converts {convertedKeys.join(', ')}.
      </Text>
    )}
    {fields.some(([, { kind }]) => kind === 'decimal') && (
      <Text c="dimmed">Without the definition, an import stores plain numbers: 12.50 reads back as 12.5.</Text>
    )}
  </>
);
