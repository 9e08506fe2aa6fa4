/** S42. The jobs by which a site answers for the keys that it decides. Several replicas may run them at once. */
import { TidelineError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { deciderLimits, reserveLimits } from '../../common/limits/unique-values.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { type UniqueKey, uniqueKeysOf } from '../../definitions/unique-keys.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { mapped, type Steps } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { compareStrings, equalValues } from '../../replica/values/value.ts';
import {
  deciderOf,
  hubSite,
  idOfKey,
  isDecider,
  partsCollection,
  putRecord,
  type Read,
  recordIn,
  requiring,
} from '../../resolvers/constraints/deciders.ts';
import { answerAll, isDue, type StoredRequest } from '../../resolvers/constraints/grants.ts';
import { answersCollection, type BlockOrder, requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { heldValues, idOfValues, type KeyValues } from '../../resolvers/constraints/key-values.ts';
import { raiseLastNumber } from '../../resolvers/constraints/last-numbers.ts';
import { partsIn, takeReleases } from '../deciders/appointments.ts';
import { releasesCollection } from '../deciders/key-scope.ts';
import { batchesOf, watch, write, writeEach } from '../deciders/records.ts';
import { Alarm } from '../jobs/waiting.ts';

export interface Deciding {
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly timers: Timers;
  /** The name of this site. */
  readonly site: string;
}

type Keys = ReadonlyMap<unknown, UniqueKey>;

/** Records that are judged in one step: a millisecond or two. */
const judgedAtOnce = 64;

export async function decide(options: Deciding, signal: AbortSignal): Promise<void> {
  const { replica, definitions, timers, site } = options;
  const keys = new Map(definitions.collections.flatMap(uniqueKeysOf).map((key) => [idOfKey(key), key]));
  const alarm = new Alarm(timers, signal);
  using _ = watch(replica, [requestsCollection, partsCollection, releasesCollection], () => alarm.ring());
  await repeat(alarm, signal, async () => {
    if (!mayDecide(options)) return;
    const { due, spent, abandoned, leaving, hasReleases } = await replica.turns.run(workAt(options, keys));
    for (const batch of batchesOf(due)) await write(replica, (writer) => answerAll(writer, site, batch));
    await writeEach(replica, spent, (writer, id) => {
      if (isSpent(requiring(writer), site, id)) writer.remove(answersCollection, id);
    });
    await writeEach(replica, abandoned, (writer, id) => writer.remove(requestsCollection, id));
    await writeEach(replica, leaving, (writer, { id, ...release }) =>
      putRecord(writer, releasesCollection, id, release),
    );
    if (hasReleases) await takeReleases(replica);
  });
}

/** False while a spoke shows only a part of a refresh. */
export const mayDecide = ({ replica, site }: Deciding): boolean =>
  replica.isWhole && (site === hubSite || replica.hub.status?.isWhole === true);

/** At the hub: keeps the numbers that documents lose, for a decider that never saw these documents. */
export async function keepLostNumbers({ replica, definitions, timers }: Deciding, signal: AbortSignal): Promise<void> {
  const shared = [...(definitions.spokes?.values() ?? [])].flat().map(({ collection }) => collection);
  const keys = definitions.collections
    .flatMap(uniqueKeysOf)
    .filter(({ collection, isSequence, fields }) => isSequence && fields.length > 1 && shared.includes(collection));
  const lost = new Map<string, readonly [key: UniqueKey, per: KeyValues, number: number]>();
  const alarm = new Alarm(timers, signal);
  const collections = keys.map(({ collection }) => collection);
  using _ = watch(replica, collections, (changes = []) => {
    for (const { collection, before, after } of changes)
      for (const key of keys) {
        const values = key.collection === collection ? heldValues(key.fields, before) : undefined;
        if (values === undefined || equalValues(values, heldValues(key.fields, after))) continue;
        const [per, number] = [values.slice(0, -1), Number(values.at(-1))];
        const id = idOfValues(key, per);
        if (number > (lost.get(id)?.[2] ?? 0)) lost.set(id, [key, per, number]);
        alarm.ring();
      }
  });
  await repeat(alarm, signal, async () => {
    const kept = [...lost];
    await writeEach(replica, kept, (writer, [, entry]) => raiseLastNumber(writer, ...entry));
    for (const [id, entry] of kept) if (lost.get(id) === entry) lost.delete(id);
  });
}

/** The next look makes up for a write that the site could not take. */
export async function repeat(alarm: Alarm, signal: AbortSignal, look: () => Promise<void>): Promise<void> {
  while (!signal.aborted) {
    try {
      await look();
    } catch (error) {
      if (!(error instanceof TidelineError)) throw error;
    }
    await alarm.wait(deciderLimits.lookMilliseconds);
  }
}

function* workAt({ replica, timers, site }: Deciding, keys: Keys) {
  using view = replica.read();
  const read: Read = view.get.bind(view);
  function* found<Item>(collection: string, itemsOf: (stored: StoredDocument) => Item[]): Steps<Item[]> {
    return (yield* mapped([...view.all(collection)], itemsOf, judgedAtOnce)).flat();
  }
  const due = yield* found(requestsCollection, (stored) => {
    const request = requestIn(stored, keys);
    return request && isDue(read, site, request) ? [request] : [];
  });
  const abandoned = yield* found(requestsCollection, (stored) => {
    const { from, at } = recordIn(stored);
    return from === site && Math.abs(timers.now() - Number(at)) > deciderLimits.requestMilliseconds ? [stored.id] : [];
  });
  const spent = yield* found(answersCollection, ({ id }) => (isSpent(read, site, id) ? [id] : []));
  const leaving = [...(site === hubSite ? [] : partsIn(view))].flatMap(([part, { next, term }]) => {
    const id = `${part} ${term}`;
    return next === null || read(releasesCollection, id) ? [] : { id, part, site, term };
  });
  const hasReleases = site === hubSite && view.count(releasesCollection) > 0;
  return { due: due.sort((a, b) => compareStrings(a.id, b.id)), abandoned, spent, leaving, hasReleases };
}

/** Undefined if this site does not know the key, or the request does not fit it. */
function requestIn(stored: StoredDocument, keys: Keys): StoredRequest | undefined {
  const { key: name, from, values, count, holders, order } = recordIn(stored);
  const key = keys.get(name);
  if (!key || typeof from !== 'string' || !Array.isArray(values) || !Array.isArray(holders)) return undefined;
  if (typeof count !== 'number' || !Number.isInteger(count) || count > documentLimits.transactionDocuments)
    return undefined;
  if (order !== undefined) {
    const hasBlocks = key.isSequence && key.fields.length === 1;
    return hasBlocks && isOrder(order) ? { id: stored.id, from, key, values: [], count: 0, holders, order } : undefined;
  }
  const fits =
    count > 0
      ? key.isSequence && values.length === key.fields.length - 1
      : values.length === key.fields.length && (!key.isSequence || Number.isInteger(values.at(-1)));
  return fits ? { id: stored.id, from, key, values, count, holders } : undefined;
}

const isUse = (use: unknown): boolean => Array.isArray(use) && Number.isInteger(use[0]) && typeof use[1] === 'string';

function isOrder(order: unknown): order is BlockOrder {
  const { kind, owner, holder, uses }: Readonly<Record<string, unknown>> = Object(order);
  const areNames = [owner, holder].every(
    (name) => typeof name === 'string' && name !== '' && name.length <= operationLimits.clientNameCharacters,
  );
  const areUses = Array.isArray(uses) && uses.length <= reserveLimits.operationNumbers && uses.every(isUse);
  return areNames && (kind === 'fill' || (kind === 'spend' && areUses));
}

/** Only the decider removes an answer, as only it may write the next grant under the same id. */
function isSpent(read: Read, site: string, id: string): boolean {
  const stored = read(answersCollection, id);
  if (stored === undefined) return false;
  const { request, key, tags } = recordIn(stored);
  if (read(requestsCollection, String(request))) return false;
  return isDecider(deciderOf(read, String(key), Array.isArray(tags) ? tags : []), site);
}
