/** Accounts and teams: https://www.better-auth.com/docs. Tideline is their database. */
import { type BetterAuthOptions, betterAuth } from 'better-auth';
import { organization } from 'better-auth/plugins';
import { tidelineAdapter } from 'tideline/better-auth';
import { publicUrl } from './addresses.ts';
import { sendMail } from './mail.ts';

/** Better Auth limits the attempts of each address. server/main.ts sets this header, so no client can forge it. */
export const addressHeader = 'x-client-address';

/** Leads the link in a mail to the sign-in, which says whether the link has worked. */
function toSignIn(link: string): string {
  const url = new URL(link);
  url.searchParams.set('callbackURL', '/sign-in?verified=1');
  return url.href;
}

export const authOptions = {
  emailAndPassword: {
    enabled: true,
    requireEmailVerification: true,
    revokeSessionsOnPasswordReset: true,
    sendResetPassword: ({ user, url }) => sendMail(user.email, 'Reset your password', url),
  },
  emailVerification: {
    sendOnSignIn: true,
    // The link does not sign in: a stranger may have made the account, and would know its password.
    sendVerificationEmail: ({ user, url }) => sendMail(user.email, 'Verify your address', toSignIn(url)),
  },
  plugins: [
    organization({
      requireEmailVerificationOnInvitation: true,
      sendInvitationEmail: ({ email, organization }) => sendMail(email, `Join ${organization.name}`, publicUrl()),
    }),
  ],
  advanced: { ipAddress: { ipAddressHeaders: [addressHeader] } },
  telemetry: { enabled: false },
} satisfies BetterAuthOptions;

export const createAuth = (secret: string) =>
  betterAuth({ ...authOptions, secret, baseURL: publicUrl(), database: tidelineAdapter() });
