/** The recent changes of a collection or the versions of a document, with undo and erasure. */
import { Autocomplete, Button, Group, TextInput } from '@mantine/core';
import { Eye, History } from 'lucide-react';
import { type FormEvent, useEffect, useState } from 'react';
import { useViewAs, ViewAsPicker } from '../access/view-as.tsx';
import { ViewAs } from '../api/api.tsx';
import { formatBytes } from '../components/formats.ts';
import { Page } from '../components/page.tsx';
import { Empty, Failure } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import { useAddress } from '../data/address.ts';
import { useCollectionNames } from '../data/collections.ts';
import type { DocumentName } from '../document/operations.ts';
import { DataLink, dataUrl } from '../document/references/links.tsx';
import { useLastValue } from './document-name.ts';
import { EraseDialog } from './erase-dialog.tsx';
import { Erasures } from './erasures.tsx';
import { daysOf, howToTurnOn, useHistoryStatus } from './status.ts';
import { VersionList } from './version-list.tsx';

/** Whether an erasure has left nothing to open, list or erase. An erased id can be written again. */
function useIsErased(document: DocumentName, erasureState: string | undefined): boolean {
  const isOver = erasureState === 'DONE' || erasureState === 'WAITING';
  const value = useLastValue(document, !isOver);
  return erasureState !== undefined && !value;
}

export default function HistoryPage() {
  const [parameters, change] = useAddress();
  const user = useViewAs();
  const { status, error, reload } = useHistoryStatus();
  const { names = [], usual } = useCollectionNames();
  const collection = parameters.get('collection') ?? usual;
  const id = parameters.get('document') ?? '';
  const [typed, setTyped] = useState({ collection, id });
  useEffect(() => setTyped({ collection, id }), [collection, id]);
  const [erased, setErased] = useState(0);
  const [erasureState, setErasureState] = useState<string>();
  const mayErase = id !== '' && user === undefined;
  const isErased = useIsErased({ collection, id }, mayErase ? erasureState : undefined);
  const hasDocument = id !== '' && !isErased;
  const show = (event: FormEvent) => {
    event.preventDefault();
    change({ collection: typed.collection, document: typed.id || undefined, kind: undefined });
  };
  const description = status && (
    <>
      The site keeps versions for {daysOf(status)}, up to {formatBytes(status.keptBytes)}. It has every write since{' '}
      <Time value={status.completeSince} absolute />.
    </>
  );
  return (
    <Page title="History" description={description} actions={<ViewAsPicker />}>
      <Group component="form" gap="xs" align="end" onSubmit={show}>
        {/* An emptied collection without a definition is not listed, so its name can be typed. */}
        <Autocomplete
          label="Collection"
          required
          withAsterisk={false}
          data={names}
          filter={({ options }) => options}
          value={typed.collection}
          onChange={(collection) => setTyped({ collection, id: '' })}
          onOptionSubmit={(collection) => change({ collection, document: undefined })}
        />
        <TextInput
          label="Document id"
          placeholder="All documents"
          value={typed.id}
          onChange={({ target }) => setTyped({ ...typed, id: target.value })}
        />
        <Button type="submit" variant="default" mr="auto">
          Show
        </Button>
        <Button component={DataLink} href={dataUrl(collection, hasDocument ? { document: id } : {})} variant="default">
          {hasDocument ? 'Open the document' : 'Open the table'}
        </Button>
        {/* Without history, nothing tells whether the id was written and removed after its erasure. */}
        {mayErase && (!isErased || status === null) && (
          <Button variant="light" color="red" onClick={() => change({ erase: '' }, { replace: true })}>
            {isErased ? 'Erase again…' : 'Erase…'}
          </Button>
        )}
      </Group>
      {error && <Failure error={error} onRetry={reload} />}
      {mayErase && <Erasures key={erased} {...{ collection, id }} onState={setErasureState} />}
      {status === null && !isErased && (
        <Empty icon={History} title="History is off">
          {howToTurnOn}, and restart the servers. You can then see and undo the writes that follow. Erasure needs no
          history, only the document’s id.
        </Empty>
      )}
      {status &&
        !isErased &&
        collection !== '' &&
        (user !== undefined && id === '' ? (
          <Empty icon={Eye} title="Users see the history of single documents">
            Enter the id of a document.
          </Empty>
        ) : (
          <ViewAs user={user}>
            <VersionList
              key={JSON.stringify([collection, id, user, erasureState])}
              {...{ collection, id }}
              mayUndo={user === undefined}
            />
          </ViewAs>
        ))}
      {id === '' && user === undefined && <Erasures {...{ collection, id }} />}
      {mayErase && parameters.has('erase') && (
        <EraseDialog
          {...{ collection, id }}
          onAnswer={() => setErased((before) => before + 1)}
          onClose={() => change({ erase: undefined }, { replace: true })}
        />
      )}
    </Page>
  );
}
