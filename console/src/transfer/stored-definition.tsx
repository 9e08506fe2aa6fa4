/** Proposes a definition for the stored documents of a collection that has none. */
import { Button, Modal, Stack } from '@mantine/core';
import { useCallback } from 'react';
import { proposalOfStored } from '../../../cli/infer/proposals.ts';
import { useApi } from '../api/api.tsx';
import { notify } from '../components/notify.ts';
import { Failure, Loading } from '../components/states.tsx';
import { useAddress } from '../data/address.ts';
import { pageReader } from './export-documents.ts';
import { OrderedRequests } from './ordered-requests.ts';
import { ProposedDefinition } from './proposal.tsx';
import { useResult } from './use-result.ts';
import { useSaving } from './use-saving.ts';

export default function StoredDefinition({ collection, onClose }: { readonly collection: string; onClose(): void }) {
  const api = useApi({ asAdmin: true });
  const propose = useCallback(
    (stopped: AbortSignal) =>
      proposalOfStored(pageReader(new OrderedRequests(api, stopped), { collection }), stopped, () => {}),
    [api, collection],
  );
  const proposal = useResult(propose);
  const saving = useSaving(collection, proposal instanceof Error ? undefined : proposal);
  const [, change] = useAddress();
  const showLive = (file: string) => {
    notify(`Saved in ${file}. The typed API of ${collection} is live.`);
    change({ live: '' });
    onClose();
  };
  return (
    <Modal opened onClose={onClose} size={760} title={`Define ${collection}`}>
      {proposal === undefined ? (
        <Loading what="all documents" />
      ) : proposal instanceof Error ? (
        <Failure title="There is no proposal" error={proposal} />
      ) : (
        <Stack>
          <ProposedDefinition collection={collection} proposal={proposal} saving={saving} />
          {saving.change && (
            <Button ml="auto" loading={saving.isRunning} onClick={() => saving.save(showLive)}>
              Save definition
            </Button>
          )}
        </Stack>
      )}
    </Modal>
  );
}
