/** Starts imports. Their dialog belongs to the app, as the page below it changes while documents arrive. */
import { Button, type ButtonProps, FileButton } from '@mantine/core';
import { useWindowEvent } from '@mantine/hooks';
import { Upload } from 'lucide-react';
import { lazy, Suspense, useEffect, useRef, useState } from 'react';
import type { ChosenFile } from './import-offer.tsx';
import classes from './transfer.module.css';

const ImportDialog = lazy(() => import('./import-dialog.tsx'));

let begin: ((files: readonly ChosenFile[]) => void) | undefined;
/** The collection of the `ImportZone` that is shown. */
let shownCollection: string | undefined;

/** Opens the dialog. */
export const offerImport = (chosen: ChosenFile): void => begin?.([chosen]);

interface ImportZoneProps extends ButtonProps {
  /** Without it, the file's name is offered as that of a new collection. */
  readonly collection?: string | undefined;
}

/** A button that chooses a file. While it is shown, a dropped file goes to its collection, if it fits. */
export function ImportZone({ collection, children = 'Import', ...button }: ImportZoneProps) {
  const reset = useRef<() => void>(null);
  useEffect(() => {
    if (collection === undefined) return undefined;
    shownCollection = collection;
    return () => {
      shownCollection = undefined;
    };
  }, [collection]);
  const chosen = (file: File | null) => {
    if (file !== null) offerImport({ file, collection });
    // So that the same file can be chosen again.
    reset.current?.();
  };
  return (
    <FileButton onChange={chosen} resetRef={reset}>
      {(props) => (
        <Button variant="default" size="xs" leftSection={<Upload size={14} aria-hidden />} {...button} {...props}>
          {children}
        </Button>
      )}
    </FileButton>
  );
}

const hasFiles = ({ dataTransfer }: DragEvent) => dataTransfer?.types.includes('Files') === true;

/** An open dialog may take files itself, as attachments. */
const isFree = () => document.querySelector('[aria-modal=true]') === null;

/** Takes files that are dropped anywhere, and shows the dialog for each in turn. The app has one. */
export function Imports() {
  const [[chosen, ...waiting], setChosen] = useState<readonly ChosenFile[]>([]);
  const [isOver, setIsOver] = useState(false);
  useEffect(() => {
    begin = setChosen;
  }, []);
  // A browser would leave the page to show a file that nothing takes.
  useWindowEvent('dragover', (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    setIsOver(isFree());
  });
  useWindowEvent('dragleave', ({ relatedTarget }) => relatedTarget === null && setIsOver(false));
  useWindowEvent('drop', (event) => {
    const files = [...(event.dataTransfer?.files ?? [])];
    setIsOver(false);
    if (files.length === 0) return;
    event.preventDefault();
    if (isFree()) setChosen(files.map((file) => ({ file, collection: shownCollection })));
  });
  return (
    <>
      {isOver && (
        <div className={classes.drop}>
          <Upload size={28} aria-hidden />
          Drop a CSV, Excel or JSON file to import it
        </div>
      )}
      <Suspense>
        {chosen && <ImportDialog key={waiting.length} {...chosen} onClose={() => setChosen(waiting)} />}
      </Suspense>
    </>
  );
}
