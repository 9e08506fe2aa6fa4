/** An app with sequences, spokes, and the secret collections of a library for sign-in. */
import { anyone, collection, dateTime, defineCollections, float, sequence, signedIn, string } from 'tideline';

const access = { read: anyone, create: signedIn };
const secret = (plural: string) => ({ api: false, plural }) as const;

export default defineCollections(
  {
    invoices: collection('Invoice', { team: string(), number: sequence({ per: 'team' }) }, { access }),
    topics: collection('Topic', { number: sequence({ reserve: 3 }) }, { access }),
    users: collection('User', { name: string() }),
    __secret_sessions: collection('Session', { user: string(), expiresAt: dateTime() }, secret('allSessions')),
    __secret_accounts: collection('Account', { user: string() }, secret('allAccounts')),
    __secret_serials: collection('Serial', { last: float() }, secret('allSerials')),
  },
  { spokes: { shop: { users: { write: true } } } },
);
