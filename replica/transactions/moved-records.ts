/** Records what the user of a moved device had seen, so that the hub can replace what this site still lacks. */
import { millisecondsOf } from '../crdt/clock.ts';
import type { DocumentOperations, DotName, Numbers } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import type { Token } from '../names/causality-token.ts';
import { replacesForUser, SeenElsewhere } from '../sites/requests/seen-elsewhere.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { EarlierWrite } from '../transaction.ts';
import { hasMoved } from './moved-sight.ts';
import type { PrivateView } from './private-view.ts';
import { documentTokenOf } from './write-basis.ts';

function foreignTokenOf(write: EarlierWrite, { collection, id }: DocumentOperations, site: Prefix): Token | undefined {
  const token = documentTokenOf(write, collection, id);
  const isWhole = token !== undefined && !token.evicted && token.progress?.place === undefined;
  return isWhole && hasMoved(write, token, site) ? token : undefined;
}

/** At a spoke. A transaction has room for one token, which must speak for each document where it replaces a value. */
export function observedElsewhere(
  write: EarlierWrite,
  written: readonly DocumentOperations[],
  site: Prefix,
): Numbers | undefined {
  const replacing = written.filter(({ operations }) => operations.some(replacesForUser));
  const [token, ...others] = replacing.map((document) => foreignTokenOf(write, document, site));
  if (token === undefined || others.some((other) => other !== token)) return undefined;
  return SeenElsewhere.ofToken(token).asObservedAt(site.hub.settings.name);
}

/** At a hub. */
export function* notesOfMovedWrite(
  write: EarlierWrite,
  written: readonly DocumentOperations[],
  site: Prefix,
  view: Pick<PrivateView, 'origin' | 'number' | 'time'>,
): Steps<readonly DocumentOperations[]> {
  const hasArrived = ({ origin, number }: DotName) => number <= (site.origins.get(origin) ?? 0);
  const notes: DocumentOperations[] = [];
  for (const document of written) {
    const token = foreignTokenOf(write, document, site);
    if (token === undefined) continue;
    notes.push(...SeenElsewhere.ofToken(token, hasArrived).notesOf(site, document, view, millisecondsOf(view.time)));
    yield;
  }
  return notes;
}
