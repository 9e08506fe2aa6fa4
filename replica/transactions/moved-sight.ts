/**
 * Works out what the user of a device had seen, if the device got its token from a linked site. The positions in such a
 * token are not those of this site's log. Where the token cannot be interpreted, digests of the values that the device
 * showed take its place.
 */
import { isAmong } from '../crdt/observed.ts';
import { recognizedDots } from '../crdt/recognized-dots.ts';
import type { Sight } from '../crdt/sight.ts';
import type { Stamp } from '../crdt/stamp.ts';
import { covers } from '../crdt/version.ts';
import type { Token, TokenVersion } from '../names/causality-token.ts';
import { spokeOf } from '../names/spoke-names.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { EarlierWrite } from '../transaction.ts';
import { isWithin } from '../values/keypath.ts';

export interface TokenPlacer {
  /** Whether a token names a position in the history that this replica has. */
  places(token: TokenVersion): boolean;
}

export type MovedSight = Pick<Sight, 'has' | 'isUnseenAt'>;

type Site = Pick<Prefix, 'hub' | 'ancestry'>;

/** A token has no transaction of its own. */
export const nobody = { origin: '', number: 0 };

const showsNothing = (): boolean => false;

/** Only a device names its collections, and only its tokens say exactly which version of the hub they show. */
export function hasMoved(write: EarlierWrite, token: Token, { hub }: Site): boolean {
  const isOfOtherSite = (token.spoke?.name ?? '') !== hub.settings.name;
  return write.collections !== undefined && isOfOtherSite && token.log !== '';
}

export function movedSightOf(
  write: EarlierWrite,
  token: Token,
  document: StoredDocument,
  site: Site,
  standing: TokenPlacer,
): MovedSight {
  const atHub = token.spoke?.atHub ?? token;
  if (site.hub.settings.name !== '') return withDigests(shownAtSpoke(token, site), write, document);
  if (!standing.places(atHub)) return withDigests(showsNothing, write, document);
  const context = { log: atHub.log, position: atHub.position, numberBefore: 0, others: atHub.journaled };
  return { has: (stamp) => covers(context, nobody, site.ancestry, stamp) };
}

/** A token of the hub that is not behind the spoke's last refresh shows all that the hub had by then. */
function shownAtSpoke(token: Token, { hub }: Site): Sight['has'] {
  const { cursor, settings } = hub;
  const isOfHubLog = token.spoke === undefined && token.log === cursor?.log;
  if (!isOfHubLog || token.evicted) return showsNothing;
  const isAtCursor = token.position === cursor.position && cursor.mark.startsWith(token.mark);
  if (!isAtCursor && token.position <= cursor.position) return showsNothing;
  return ({ origin, number }) => spokeOf(origin) !== settings.name || number <= hub.number('confirmed', origin);
}

function withDigests(isShownByToken: Sight['has'], write: EarlierWrite, document: StoredDocument): MovedSight {
  const replaced = write.replaced?.byRow.get(`${document.collection} ${document.id}`);
  const visible = replaced && write.replaced?.visiblePartOf(document);
  if (!visible) return { has: isShownByToken };
  const recognized = recognizedDots(visible.state.root, replaced);
  const isOnlyRecognized = (stamp: Stamp) => isAmong(recognized, stamp) && !isShownByToken(stamp);
  const has = (stamp: Stamp) => isShownByToken(stamp) || isAmong(recognized, stamp);
  if (replaced.some(({ path }) => path.length === 0)) return { has };
  // A colleague may have written the shown value again, together with a new one that the server's run then replaces.
  const isUnseenAt: Sight['isUnseenAt'] = (stamp, path) =>
    isOnlyRecognized(stamp) && !replaced.some((value) => isWithin(path, value.path));
  return { has, isUnseenAt };
}
