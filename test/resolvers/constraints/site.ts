/** A site with unique keys and a sequence, whose users see the documents of their own teams. */
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  claim,
  collection,
  dateTime,
  decimal,
  defineCollections,
  email,
  id,
  map,
  reference,
  sequence,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { type Asking, openApi } from '../../schema/api.ts';

const all = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });
const own = all(signedIn({ owner: { eq: claim('sub') } }));
const ofOwnTeam = all(signedIn({ team: { is: { owner: { eq: claim('sub') } } } }));

export const definitions = checkDefinitions(
  defineCollections(
    {
      users: collection(
        'User',
        {
          owner: string(),
          name: string(),
          email: email({ unique: true }),
          price: decimal({ unique: true }),
          born: dateTime({ unique: true }),
          profile: map({ handle: string({ unique: true }), bio: string() }),
        },
        { access: own },
      ),
      teams: collection('Team', { owner: string() }, { access: own }),
      seats: collection(
        'Seat',
        {
          team: reference('teams', { onRemove: 'removeDependents' }),
          user: reference('users', { onRemove: 'clear' }),
          note: string(),
        },
        { unique: [['team', 'user']], access: ofOwnTeam },
      ),
      votes: collection(
        'Vote',
        { by: id({ onCreate: claim('sub') }), round: string({ default: 'first' }) },
        { unique: [['by', 'round']], access: { read: signedIn, create: signedIn } },
      ),
      tickets: collection(
        'Ticket',
        { team: reference('teams'), number: sequence({ per: 'team' }), title: string() },
        {
          access: ofOwnTeam,
          beforeCommit: ({ after }) => (after?.title === 'refused' ? { code: 'REFUSED', message: 'no' } : undefined),
        },
      ),
      orders: collection('Order', { number: sequence() }),
      invoices: collection('Invoice', { year: string(), number: sequence({ per: 'year', required: true }) }),
    },
    {
      extend(builder, { transaction }) {
        builder.mutationField('rename', (t) =>
          t.string({
            args: { to: t.arg.string({ required: true }), since: t.arg.string({ required: true }) },
            resolve: (_, { to, since }, context) =>
              transaction(context, ({ update }) =>
                update('users', 'ann', { set: { name: to }, ifUnchangedSince: since }),
              ).name ?? '',
          }),
        );
        builder.mutationField('leave', (t) =>
          t.int({
            args: { since: t.arg.string({ required: true }) },
            resolve: (_, { since }, context) =>
              transaction(context, ({ remove }) => {
                remove('users', 'ann', { ifUnchangedSince: since });
                return [];
              }).length,
          }),
        );
      },
    },
  ),
);

export const openSite = () => openApi(definitions, { rightsOf: rightsByRules(definitions) });

/** @returns the code of the error, or `ok` */
export async function outcome(who: Asking, fields: string, variables?: Record<string, unknown>): Promise<unknown> {
  const { errors } = await who.answer(fields.startsWith('mutation') ? fields : `mutation { ${fields} }`, variables);
  return errors?.[0]?.extensions.code ?? 'ok';
}

export const upsert = (collection: string, fields: string, more = ''): string =>
  `upsert(collection: "${collection}", document: { ${fields} } ${more}) { __typename }`;

export const set = (collection: string, id: string, path: string, value: unknown): string =>
  `update(collection: "${collection}", id: "${id}", operations: [{ set: { path: "${path}", value: ${JSON.stringify(value)} } }]) { __typename }`;

export const remove = (collection: string, id: string, how = 'remove'): string =>
  `${how}(collection: "${collection}", id: "${id}") { __typename }`;
