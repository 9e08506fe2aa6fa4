/** Proposes a definition for the stored documents of a collection that has none. */
import { Modal } from '@mantine/core';
import { useCallback } from 'react';
import { proposalOfStored } from '../../../cli/infer/proposals.ts';
import { useApi } from '../api/api.tsx';
import { Failure, Loading } from '../components/states.tsx';
import { pageReader } from './export-documents.ts';
import { type Propose, ProposedDefinition, useProposal, useSaving } from './proposal.tsx';

export default function StoredDefinition({ collection, onClose }: { readonly collection: string; onClose(): void }) {
  const api = useApi({ asAdmin: true });
  const propose = useCallback<Propose>(
    (stopped) => proposalOfStored(pageReader(api, { collection }, stopped), stopped, () => {}),
    [api, collection],
  );
  const [proposal, saving] = [useProposal(propose), useSaving()];
  return (
    <Modal opened onClose={onClose} size={760} title={`Define ${collection}`}>
      {proposal === undefined ? (
        <Loading what="all documents" />
      ) : proposal instanceof Error ? (
        <Failure title="There is no proposal" error={proposal} />
      ) : (
        <ProposedDefinition collection={collection} proposal={proposal} saving={saving} />
      )}
    </Modal>
  );
}
