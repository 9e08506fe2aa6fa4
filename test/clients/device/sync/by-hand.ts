import { modeDocument } from '../../../../common/sync-documents.ts';

/** A hand-written client needs no `mode`. */
export const syncByHand = modeDocument.replace('$mode: String!', '$mode: String');
