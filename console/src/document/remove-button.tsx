import { Button, List } from '@mantine/core';
import { Trash2 } from 'lucide-react';
import { useState } from 'react';
import { useApi } from '../api/api.tsx';
import { confirm } from '../components/confirm.tsx';
import { formatCount } from '../components/formats.ts';
import { notify } from '../components/notify.ts';
import { wayBack } from '../history/status.ts';
import type { Definitions } from './definition.ts';
import { type DocumentName, removeDocument } from './operations.ts';
import { type Consequences, consequencesOf } from './references/consequences.ts';

interface RemoveButtonProps extends DocumentName {
  readonly definitions: Definitions;
  onBusy(isRemoving: boolean): void;
  onRemoved(): void;
}

export function RemoveButton({ collection, id, definitions, onBusy, onRemoved }: RemoveButtonProps) {
  const api = useApi();
  const [isCounting, setIsCounting] = useState(false);
  async function remove() {
    if (isCounting) return;
    try {
      setIsCounting(true);
      const consequences = await consequencesOf(api, definitions, collection, [id]).finally(() => setIsCounting(false));
      const message = <Warning {...{ collection, id, consequences }} ending={await wayBack(api)} />;
      if (!(await confirm({ title: 'Remove this document?', message, action: 'Remove' }))) return;
      onBusy(true);
      await api.request(removeDocument, { collection, id });
      notify('Removed the document.');
      onRemoved();
    } catch (error) {
      onBusy(false);
      notify('The removal failed', error);
    }
  }
  return (
    <Button
      variant="subtle"
      color="red"
      size="compact-sm"
      aria-busy={isCounting}
      leftSection={<Trash2 size={14} aria-hidden />}
      onClick={remove}
    >
      Remove
    </Button>
  );
}

type WarningProps = DocumentName & { readonly consequences: Consequences; readonly ending: string };

function Warning({ collection, id, consequences, ending }: WarningProps) {
  const { effects, isComplete } = consequences;
  return (
    <>
      This removes{' '}
      <b>
        <bdi>{id}</bdi>
      </b>{' '}
      from <bdi>{collection}</bdi> on every replica. {ending}
      {effects.length > 0 && (
        <List size="sm" mt="xs">
          {effects.map(({ collection, cleared, count }) => {
            const documents = `${isComplete ? '' : 'at least '}${formatCount(count, 'document')} of ${collection}`;
            return (
              <List.Item key={`${collection} ${cleared}`}>
                {cleared === undefined ? `It also removes ${documents}.` : `It clears ${cleared} in ${documents}.`}
              </List.Item>
            );
          })}
        </List>
      )}
    </>
  );
}
