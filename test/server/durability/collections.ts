/** A collection for each way in which the log takes a write. */
import { collection, defineCollections, sequence, string } from 'tideline';

export default defineCollections({
  notes: collection('Note', { text: string() }),
  accounts: collection('Account', { text: string({ unique: true }) }),
  invoices: collection('Invoice', { text: string(), number: sequence() }),
  seats: collection(
    'Seat',
    { text: string() },
    {
      beforeCommit({ after, count }) {
        if (!after?.text || count('seats', { where: { text: { eq: after.text } } }) === 1) return undefined;
        return { code: 'TAKEN', message: 'The seat is taken' };
      },
    },
  ),
});
