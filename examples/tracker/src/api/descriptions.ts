/** Descriptions are documents of Yjs, so several people type in one at once. Only lazily loaded code imports this. */
import { initialUpdate, sendStoredTexts, TidelineProvider, updateIn } from 'tideline/yjs';
import * as Y from 'yjs';
import { connection } from './client.ts';
import type { Issue } from './issues.ts';
import { storageName } from './session.ts';

const texts = { connection, collection: 'textUpdates', offline: storageName };

/** Sends what was typed offline on an earlier visit, whether or not the user opens that issue again. */
export const sendStoredDescriptions = () => sendStoredTexts(texts);

export const descriptionOf = (doc: Y.Doc) => doc.getText('description');

/** To close it, destroy its `doc`. */
export function openDescription(issue: Issue): TidelineProvider {
  const doc = new Y.Doc();
  const provider = new TidelineProvider(doc, {
    ...texts,
    text: issue._id,
    room: { collection: 'issues', id: issue._id },
  });
  // The issue's copy is there at once, even offline. With the provider as its origin, it is no edit of the user.
  const copy = updateIn(issue.descriptionState) ?? firstWords(issue);
  if (copy) Y.applyUpdate(doc, copy, provider);
  return provider;
}

/** Of a description that nobody has edited. All browsers make the same update, so the words appear only once. */
const firstWords = ({ description }: Issue) =>
  initialUpdate((doc) => descriptionOf(doc).insert(0, (description ?? '').replaceAll(/\r\n?/g, '\n')));
