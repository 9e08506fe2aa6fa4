/** Whether the settings of a server fit what its site is: a new spoke, a linked one, or none. */
import type { Replica } from '../../replica/replica.ts';
import type { HubLink } from './hub-link.ts';

/** Why a new spoke serves nothing yet; undefined if it is none. @param replica must be ready */
export function awaitedRefresh({ hub }: Pick<Replica, 'hub'>, link: HubLink | undefined): string | undefined {
  if (link === undefined || hub.status?.cursor !== undefined) return undefined;
  const waiting = `this new spoke waits for its first documents from ${link.settings.url}`;
  const problem = link.bridge === undefined ? link.problem : undefined;
  return problem === undefined ? waiting : `${waiting}, but ${problem}`;
}

/**
 * Why this server cannot act for the spoke that its site is; undefined if it can, or the site is none. Its replica
 * has no name of that spoke then, and so refuses writes to shared collections, which the hub would not take.
 * @param replica must be ready
 */
export function misfitOf({ hub }: Pick<Replica, 'hub'>, link: HubLink | undefined): string | undefined {
  const name = hub.status?.name;
  if (name === undefined || name === link?.settings.name) return undefined;
  const [cause, remedy] =
    link === undefined
      ? ['HUB_URL is not set', 'set HUB_URL and HUB_TOKEN']
      : [`HUB_TOKEN is one of ${link.settings.name}`, `make a token with --sub ${name}, or begin with an empty site`];
  return `this site is the spoke ${name}, but ${cause}, so this server does not sync, and refuses writes to shared collections: ${remedy}`;
}
