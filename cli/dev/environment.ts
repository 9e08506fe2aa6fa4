/** The variables that `tideline dev` gives its server: the app's own, and defaults that suit development. */

import { findServerFile } from '../../server/config/app-files.ts';
import { keyVariables } from '../../server/config/conflicts.ts';
import { withEnvFiles } from '../../server/config/env-files.ts';
import type { Environment } from '../../server/config/kinds.ts';
import { isLoopback } from '../../server/http/origin-policy.ts';
import type { Loaded } from './messages.ts';
import { dependsOnBetterAuth, removeOwnAdminSecret, withAdminSecret, withSecret } from './secrets.ts';

/**
 * The real environment with the env files.
 * @param secrets the names of variables for which it stores a new secret if they are unset
 * @throws {ConfigurationError}
 */
export function appEnvironment(secrets: readonly string[]): Environment {
  const read = withEnvFiles(process.env, process.cwd());
  // No other replica takes over, so a delay would only slow each restart.
  const environment: Environment = { ...read, SHUTDOWN_DELAY_SECONDS: '0' };
  const needed = dependsOnBetterAuth() ? [...secrets, 'BETTER_AUTH_SECRET'] : secrets;
  return needed.reduce((given, name) => withSecret(given, name), environment);
}

/** While the app's code loads, nobody knows yet whether it has a sign-in. If it has, it needs PUBLIC_URL right then. */
export function environmentToLoad(app: Environment, pageUrl: string | undefined): Environment {
  const hasConfig = findServerFile(app, process.cwd()) !== undefined;
  if (!hasConfig || pageUrl === undefined || app.PUBLIC_URL) return app;
  // A public URL closes GraphiQL by default, although only this machine reaches the server.
  const graphiql = isLoopback(app.HOST || 'localhost') ? { INTROSPECTION: app.INTROSPECTION || 'everyone' } : {};
  return { ...app, ...graphiql, PUBLIC_URL: pageUrl };
}

/**
 * Cookies and the links in mails belong to the page's address. A server without cookies keeps admitting the pages on
 * all ports of this machine, which a public URL would end. It may store or remove the admin's secret.
 */
export function environmentToServe(app: Environment, pageUrl: string | undefined, loaded: Loaded): Environment {
  const environment = loaded.takesCookies ? environmentToLoad(app, pageUrl) : app;
  const identifiesUsers = loaded.takesCookies || keyVariables.some((name) => app[name]?.trim());
  if (identifiesUsers) return withAdminSecret(environment);
  return removeOwnAdminSecret() ? appEnvironment([]) : environment;
}
