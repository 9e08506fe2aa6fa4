/** Makes the JSON of one attempt at a write. */
import type { SiteClock } from '../connection/site-clock.ts';
import { type Causality, isOperation, nothingSeen, type WriteRequest } from './outbox-write.ts';

/** The server takes an earlier time for one in seconds, and refuses it. */
const earliestTime = 1e11;

/** @param writer further members of `causality` @param extensions further ones of an operation */
export function bodyOf(request: WriteRequest, clock: SiteClock, writer: object, extensions?: object): object {
  const { body, causality: made } = request;
  const causality = made && { ...basisOf(made, clock), ...unsyncedBasisOf(made), ...writer };
  if (!isOperation(request)) return { ...body, causality };
  const stored = Reflect.get(body, 'extensions');
  // This is said at the sending, because a tab of an earlier release may send the same record.
  const skips = stored?.device?.effects && { causality: { ...causality, listsSkips: true } };
  return { ...body, extensions: { ...stored, causality, ...skips, ...extensions } };
}

/** The two tokens are usually equal, and a long outbox would repeat the second in each mutation. */
function unsyncedBasisOf({ basedOn, collections, lastContact, shown }: Causality): object | undefined {
  return collections && { collections, lastContact: lastContact === basedOn ? 'basedOn' : lastContact, shown };
}

function basisOf({ basedOn, writtenAt, moment }: Causality, clock: SiteClock): object {
  const time = clock.corrected(writtenAt, moment);
  return time >= earliestTime ? { basedOn, writtenAt: time } : { basedOn: basedOn ?? nothingSeen };
}
