/** An import: first a look at how the file is read, then the progress and the outcome. */
import { Button, Group, Modal, Progress, Stack, Text } from '@mantine/core';
import { useForceUpdate, useWindowEvent } from '@mantine/hooks';
import { useEffect, useEffectEvent, useRef, useState } from 'react';
import { useLocation } from 'wouter';
import { asError } from '../api/errors.ts';
import { formatCount } from '../components/formats.ts';
import { notify } from '../components/notify.ts';
import { Failure } from '../components/states.tsx';
import { useCollectionName } from '../data/address.ts';
import { withControls } from './flags.ts';
import { type FileImport, importFile, newReport, type Report } from './import-file.ts';
import { type Accepted, type ChosenFile, Offer } from './import-offer.tsx';
import { Findings } from './import-tables.tsx';

/** Whether the outcome has something to say that the offer did not. */
function hasNews({ progress, warnings }: Report, { seenWarnings }: Accepted): boolean {
  if (progress.next !== undefined || progress.rejected > 0 || progress.repeated > 0) return true;
  return [...warnings.keys()].some((topic) => !seenWarnings.has(topic));
}

export default function ImportDialog({ onClose, ...chosen }: ChosenFile & { readonly onClose: () => void }) {
  const [accepted, setAccepted] = useState<Accepted>();
  const { work, savedIn } = accepted ?? {};
  const { report, isRunning, error, start, stop } = useImport();
  // An effect does not run if the dialog was closed while the server restarted.
  const begin = useEffectEvent(start);
  useEffect(() => work && begin(work), [work]);

  const [, navigate] = useLocation();
  const shown = useCollectionName();
  // The table opens behind the dialog, and fills while the import runs.
  const filled = report.progress.imported > 0 ? work?.collection : undefined;
  const show = useEffectEvent((name: string) => {
    const table = `/data/${encodeURIComponent(name)}`;
    if (savedIn !== undefined) navigate(`${table}?live`);
    else if (name !== shown) navigate(table);
  });
  useEffect(() => {
    if (filled !== undefined) show(filled);
  }, [filled]);

  const makesWay = accepted?.savedIn !== undefined && !isRunning && !error && !hasNews(report, accepted);
  const leave = useEffectEvent(() => {
    notify(`Saved the definition in ${savedIn}, and imported ${formatCount(report.progress.imported, 'document')}.`);
    onClose();
  });
  useEffect(() => {
    if (makesWay) leave();
  }, [makesWay]);

  return (
    <Modal
      opened
      onClose={() => isRunning || onClose()}
      withCloseButton={!isRunning}
      closeOnClickOutside={false}
      size={760}
      title={`Import ${chosen.file.name}`}
      styles={{ title: { overflowWrap: 'anywhere' } }}
    >
      {work === undefined ? (
        <Offer {...chosen} onClose={onClose} onAccept={setAccepted} />
      ) : (
        <Stack>
          <Outcome work={work} report={report} isRunning={isRunning} />
          {error && <Failure title="The import did not finish" error={withControls(error.message)} />}
          <Findings report={report} />
          {savedIn && <Text c="dimmed">The definition is saved in {savedIn}.</Text>}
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
