/** The three mutations that rules cannot express: sign up, sign in, and join a workspace. */
import { createHash, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { GraphQLError } from 'graphql';
import type { ServerResolvers } from 'tideline';
import type { Collections } from './data.ts';

type Login = { email: string; password: string };

const refusal = (code: string, message: string) => new GraphQLError(message, { extensions: { code } });
const hashOf = (password: string, salt: string) =>
  new Promise<Buffer>((resolve, reject) =>
    scrypt(password.normalize(), salt, 32, { p: 5 }, (error, hash) => (error ? reject(error) : resolve(hash))),
  );

export const accounts = {
  Mutation: {
    signUp: {
      extensions: { cost: 10_000 },
      async resolve(_, { name, email, password }: Login & { name: string }, { asAdmin, issueToken }) {
        if (password.length < 8) throw refusal('WEAK_PASSWORD', 'Use a password of 8 characters or more.');
        const salt = randomUUID();
        const hash = (await hashOf(password, salt)).toString('hex');
        const user = asAdmin().transaction(({ upsert }) =>
          upsert('users', { _id: upsert('accounts', { salt, hash })._id, name, email: email.toLowerCase() }),
        );
        return issueToken({ sub: user._id });
      },
    },
    signIn: {
      extensions: { cost: 10_000 },
      async resolve(_, { email, password }: Login, { asAdmin, issueToken }) {
        const { find, get } = asAdmin().reader();
        const [user] = await find('users', { where: { email: { eq: email.toLowerCase() } } });
        const account = user && get('accounts', user._id);
        const hash = await hashOf(password, account?.salt ?? '');
        const isRight = account?.hash && timingSafeEqual(hash, Buffer.from(account.hash, 'hex'));
        if (!isRight) throw refusal('WRONG_PASSWORD', 'The email or the password is wrong.');
        return issueToken({ sub: account._id });
      },
    },
    acceptInvitation: (_, { code }: { code: string }, { asAdmin, principal }) =>
      asAdmin().transaction(({ get, remove, upsert }) => {
        const invitation = createHash('sha256').update(code).digest('hex');
        const user = principal.subject;
        const found = get('invitations', invitation);
        // The site removes an expired invitation within a minute, not at once.
        const inviter =
          found?.inviter && Date.parse(found.until ?? '') > Date.now() && get('memberships', found.inviter);
        if (!user || !inviter || inviter.role !== 'OWNER')
          throw refusal('NOT_INVITED', 'This invitation has expired, or was used or revoked.');
        remove('invitations', invitation);
        return upsert('memberships', { workspace: inviter.workspace, user, role: found.role, invitation });
      }),
  },
} satisfies ServerResolvers<Collections>;
