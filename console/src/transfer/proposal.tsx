/** A proposed definition: its source to copy, and under `tideline dev` the button that saves it. */
import { Button, Code, CopyButton, Group, Stack, Text } from '@mantine/core';
import { Check, Copy, Save } from 'lucide-react';
import { useEffect, useMemo, useState } from 'react';
import { definitionsSource } from '../../../cli/infer/source.ts';
import type { Proposal } from '../../../cli/infer/survey.ts';
import { limits } from '../../../common/limits.ts';
import { useApi } from '../api/api.tsx';
import type { Api } from '../api/client.ts';
import { asError } from '../api/errors.ts';
import { isDev } from '../api/served.ts';
import { Failure } from '../components/states.tsx';
import { fieldsOf } from './fields.ts';
import classes from './transfer.module.css';

export type Propose = (stopped: AbortSignal) => Promise<Proposal>;

/** @returns undefined while it reads, and without `propose` */
export function useProposal(propose: Propose | undefined): Proposal | Error | undefined {
  const [last, setLast] = useState<{ readonly propose: Propose; readonly result: Proposal | Error }>();
  useEffect(() => {
    const stop = new AbortController();
    void propose?.(stop.signal)
      .catch(asError)
      .then((result) => stop.signal.aborted || setLast({ propose, result }));
    return () => stop.abort();
  }, [propose]);
  return last?.propose === propose ? last?.result : undefined;
}

/** Resolves with the name of the file once the server has restarted with the definition. */
async function save(api: Api, collection: string, { fields }: Proposal): Promise<string> {
  const body = JSON.stringify({ collection, fields });
  const headers = { 'content-type': 'application/json' };
  const { file } = await (await api.fetch('dev/collections', { method: 'POST', headers, body })).json();
  const patience = AbortSignal.timeout(limits.infer.restartMilliseconds);
  while ((await fieldsOf(api, collection, patience).catch(() => undefined)) === undefined) {
    if (patience.aborted) throw new Error(`${file} has it, but the server did not restart: see its terminal`);
    await new Promise((resolve) => setTimeout(resolve, limits.pageRetryMilliseconds));
  }
  return file;
}

export type Saving = ReturnType<typeof useSaving>;

/** It belongs to a dialog, and outlasts its steps. */
export function useSaving() {
  const api = useApi({ asAdmin: true });
  const [state, setState] = useState<{ readonly collection: string; readonly outcome?: string | Error }>();
  return {
    state,
    isRunning: state !== undefined && state.outcome === undefined,
    start(collection: string, proposal: Proposal) {
      setState({ collection });
      void save(api, collection, proposal)
        .catch(asError)
        .then((outcome) => setState({ collection, outcome }));
    },
  };
}

interface ProposedDefinitionProps {
  readonly collection: string;
  readonly proposal: Proposal;
  readonly saving: Saving;
}

export function ProposedDefinition({ collection, proposal, saving }: ProposedDefinitionProps) {
  const source = useMemo(() => {
    try {
      return definitionsSource(collection, proposal.fields);
    } catch (error) {
      return asError(error);
    }
  }, [collection, proposal]);
  const outcome = saving.state?.collection === collection ? saving.state.outcome : undefined;
  const isSaved = typeof outcome === 'string';
  if (source instanceof Error) return <Text c="dimmed">{source.message}.</Text>;
  return (
    <Stack gap="xs" component="section" aria-label="Proposed definition">
      <Group gap="xs" justify="flex-end">
        <Text mr="auto" aria-live="polite" fw={isSaved ? 500 : undefined} c={isSaved ? undefined : 'dimmed'}>
          {isSaved
            ? `Saved in ${outcome}. The typed API of ${collection} is live.`
            : `This definition gives it a typed API${isDev ? '' : ': copy it into collections.ts'}.`}
        </Text>
        <CopyButton value={source}>
          {({ copied, copy }) => (
            <Button
              variant="default"
              size="xs"
              leftSection={copied ? <Check size={14} aria-hidden /> : <Copy size={14} aria-hidden />}
              onClick={copy}
            >
              {copied ? 'Copied' : 'Copy'}
            </Button>
          )}
        </CopyButton>
        {isDev && !isSaved && (
          <Button
            size="xs"
            leftSection={<Save size={14} aria-hidden />}
            loading={saving.isRunning}
            onClick={() => saving.start(collection, proposal)}
          >
            Save definition
          </Button>
        )}
      </Group>
      {!isSaved && proposal.fields.some(([, { kind }]) => kind === 'decimal') && (
        <Text c="dimmed">Without it, an import stores decimals as plain numbers: 12.50 reads back as 12.5.</Text>
      )}
      {outcome instanceof Error && <Failure title="The definition is not in use" error={outcome} />}
      <Code block tabIndex={0} className={classes.source}>
        {source}
      </Code>
    </Stack>
  );
}
