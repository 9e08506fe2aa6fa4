/** Plants the marked values of model/marks.ts, asks for them, and collects the places where they must not be. */
import { collectionOf, idOf, type Name } from '../model/journal.ts';
import { mark } from '../model/marks.ts';
import type { Stage } from './stage.ts';
import type { Actor } from './steps.ts';

/** What the admin stores in a first document, beside the values that the model knows. */
export function marksOf(document: Name): object {
  const collection = collectionOf(document);
  const id = idOf(document);
  if (!['charts', 'notes', 'topics', 'replies'].includes(collection)) return {};
  return {
    passwordHash: mark('undefined', id),
    contacts: [{ name: 'desk', pin: mark('undefined', id) }],
    resetCode: mark('removed', id),
    ...(collection === 'charts' && { audit: mark('hidden', id) }),
  };
}

/** A user without a device pastes a secret into a memo, and takes it out again. */
export async function editOut(stage: Stage): Promise<void> {
  const mutation = 'mutation ($body: String) { upsertMemo(memo: { _id: "memo", body: $body }) { __typename } }';
  for (const body of [mark('edited', 'memo'), 'corrected'])
    await stage.data({ user: 'dee', server: 'replica 0' }, mutation, { body });
}

/** A user asks for former values, on their device and past it. */
export async function pry(stage: Stage, by: Actor): Promise<boolean> {
  const query = `{
    memo: history(collection: "memos", id: "memo") { nodes { before after } }
    topic: history(collection: "topics", id: "ta") { nodes { before after } }
  }`;
  // With autoSync, a device keeps the history that its user has read.
  if (!by.server && stage.seat(by.user).budget)
    stage.recorder.journal.keptHistories.push({ user: by.user, document: 'topics/ta' });
  const find = (collection: string) =>
    stage.post(by.user, 'replica 0', '/api/v1/store/find', JSON.stringify({ collection }));
  const [{ data }] = await Promise.all([stage.ask(by, query), ...['charts', 'topics', 'memos'].map(find)]);
  return Boolean(data);
}

/** Adds to the journal what each device has received. */
export async function searchWires({ seats, recorder }: Stage): Promise<void> {
  for (const { device } of seats) {
    const received = (await device.wiretap?.received()) ?? [];
    const place = `the wire of ${device.name}`;
    for (const { askedAt, text } of received) recorder.journal.searched.push({ place, at: askedAt, text });
    // Every device loads the first topics, so this tells that the search can read the wire at all.
    if (!received.some(({ text }) => text.includes('~title-ta~'))) recorder.fault('failed step', `${place} is silent`);
  }
}
