/** What the import dialog learns about its file. It reads the file again after each change of an option. */
import { useDebouncedValue } from '@mantine/hooks';
import { useCallback, useEffect, useState } from 'react';
import type { Document } from '../../../cli/client/reading.ts';
import { proposalOfFile } from '../../../cli/infer/proposals.ts';
import type { Proposal } from '../../../cli/infer/survey.ts';
import { asError } from '../api/errors.ts';
import { flagsOf, type Typed } from './flags.ts';
import { type FileImport, newReport, previewOf, type Report } from './import-file.ts';
import { sourceOf } from './source.ts';
import { useResult } from './use-result.ts';

const typingMilliseconds = 250;

interface Preview {
  readonly work: FileImport;
  readonly report: Report;
  readonly documents?: readonly Document[];
  readonly error?: Error;
}

/** Reads the beginning of the file. @returns the latest reading */
export function usePreview(typing: FileImport): Preview | undefined {
  const [work] = useDebouncedValue(typing, typingMilliseconds);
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

interface Proposed {
  readonly proposal?: Proposal;
  /** By their topics. */
  readonly warnings?: ReadonlyMap<string, string>;
  readonly error?: Error;
  readonly isLoading: boolean;
}

/** Reads the whole file. */
export function useProposalOf(file: File, typing: Typed, isWanted: boolean): Proposed {
  const [typed] = useDebouncedValue(typing, typingMilliseconds);
  const propose = useCallback(
    async (stopped: AbortSignal) => {
      const source = sourceOf(file, () => stopped.throwIfAborted());
      const warnings = new Map<string, string>();
      const warn = (topic: string, message: string) => warnings.set(topic, warnings.get(topic) ?? message);
      const proposal = await proposalOfFile(source, { idField: undefined, ...flagsOf(typed), stopped, warn });
      return { proposal, warnings };
    },
    [file, typed],
  );
  const found = useResult(isWanted ? propose : undefined);
  const isLoading = isWanted && (typed !== typing || found === undefined);
  return found instanceof Error ? { error: found, isLoading } : { ...found, isLoading };
}
