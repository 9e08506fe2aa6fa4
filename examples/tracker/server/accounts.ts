/** The three mutations that rules cannot express: sign up, sign in, and join a workspace. */
import { createHash, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { GraphQLError } from 'graphql';
import type { SiteOptions } from 'tideline';
import type { Collections } from './data.ts';

const required = { required: true } as const;
const refusal = (code: string, message: string) => new GraphQLError(message, { extensions: { code } });
const hashOf = (password: string, salt: string) =>
  new Promise<Buffer>((resolve, reject) =>
    scrypt(password.normalize(), salt, 32, { p: 5 }, (error, hash) => (error ? reject(error) : resolve(hash))),
  );

export const accounts: SiteOptions<Collections>['extend'] = (builder, { asAdmin, issueToken, reader, transaction }) => {
  builder.mutationFields((t) => ({
    signUp: t.string({
      args: { name: t.arg.string(required), email: t.arg.string(required), password: t.arg.string(required) },
      extensions: { cost: 10_000 },
      async resolve(_, { name, email, password }, context) {
        if (password.length < 8) throw refusal('WEAK_PASSWORD', 'Use a password of 8 characters or more.');
        const salt = randomUUID();
        const hash = (await hashOf(password, salt)).toString('hex');
        const user = transaction(asAdmin(context), ({ upsert }) =>
          upsert('users', { _id: upsert('accounts', { salt, hash })._id, name, email: email.toLowerCase() }),
        );
        return issueToken({ sub: user._id });
      },
    }),
    signIn: t.string({
      args: { email: t.arg.string(required), password: t.arg.string(required) },
      extensions: { cost: 10_000 },
      async resolve(_, { email, password }, context) {
        const { find, get } = reader(asAdmin(context));
        const [user] = await find('users', { where: { email: { eq: email.toLowerCase() } } });
        const account = user && get('accounts', user._id);
        const hash = await hashOf(password, account?.salt ?? '');
        const isRight = account?.hash && timingSafeEqual(hash, Buffer.from(account.hash, 'hex'));
        if (!isRight) throw refusal('WRONG_PASSWORD', 'The email or the password is wrong.');
        return issueToken({ sub: account._id });
      },
    }),
    acceptInvitation: t.field({
      type: 'Membership',
      args: { code: t.arg.string(required) },
      resolve: (_, { code }, context) =>
        transaction(asAdmin(context), ({ get, remove, upsert }) => {
          const invitation = createHash('sha256').update(code).digest('hex');
          const [user, found] = [context.principal.subject, get('invitations', invitation)];
          // The site removes an expired invitation within a minute, not at once.
          const inviter =
            found?.inviter && Date.parse(found.until ?? '') > Date.now() && get('memberships', found.inviter);
          if (!user || !inviter || inviter.role !== 'OWNER')
            throw refusal('NOT_INVITED', 'This invitation has expired, or was used or revoked.');
          remove('invitations', invitation);
          return upsert('memberships', { workspace: inviter.workspace, user, role: found.role, invitation });
        }),
    }),
  }));
};
