/** What happens after a commit, at one replica. */
import { sink } from 'tideline';
import * as Y from 'yjs';
import type { Collections } from './data.ts';

export const mail = sink<Collections, 'issues'>({
  collections: ['issues'],
  before: true,
  // An address that the mail service refuses must not hold up the mail of others.
  deadLetterAfter: 5,
  async handle({ changes, subject }, { get }) {
    for (const { before, after } of changes) {
      if (!after?.assignee || after.assignee === before?.assignee) continue;
      const userId = get('memberships', after.assignee)?.user;
      const address = userId && userId !== subject && get('users', userId)?.email;
      if (address) await send(address, `#${after.number} ${JSON.stringify(after.title)} is yours`);
    }
  },
});

/** Without a mail service, as in development, the mail is a line in the terminal. */
async function send(address: string, subject: string): Promise<void> {
  const { SMTP_URL, MAIL_FROM, PUBLIC_URL } = process.env;
  if (!SMTP_URL) return console.log(`Mail to ${address}: ${subject}`);
  const { createTransport } = await import('nodemailer');
  // A user has typed the address. As a plain text, it could name several recipients.
  const to = { name: '', address };
  // A password must not travel unencrypted.
  const transport = createTransport({ url: SMTP_URL, requireTLS: new URL(SMTP_URL).password !== '' });
  await transport.sendMail({ from: MAIL_FROM, to, subject, text: `${subject}.\n\n${PUBLIC_URL}\n` });
}

/**
 * Copies what people type into the issue: as words, for search and for other clients of the API, and as the state of
 * Yjs, so that a browser can edit a description offline that it has never opened.
 */
export const descriptions = sink<Collections, 'textUpdates'>({
  collections: ['textUpdates'],
  async handleBatch(events, { find, get, transaction }) {
    const ids = events.flatMap(({ changes }) => changes.flatMap(({ after }) => after?.text ?? []));
    for (const id of new Set(ids)) {
      const set = copyOf(await find('textUpdates', { where: { textId: { eq: id } } }));
      if (set === undefined || set.descriptionState === get('issues', id)?.descriptionState) continue;
      const name = `${events.at(-1)?.id} ${id}`;
      await transaction((writer) => writer.get('issues', id) && writer.update('issues', id, { set }), name);
    }
  },
});

/** A member can store any text as an update, which must not stop the sink. At worst, the issue keeps its former copy. */
function copyOf(documents: readonly { readonly update: string | null }[]) {
  const updates = documents.map(({ update }) => Buffer.from(update ?? '', 'base64'));
  return unlessDamaged(() => {
    const doc = new Y.Doc();
    for (const update of updates) if (unlessDamaged(() => Y.decodeUpdate(update))) Y.applyUpdate(doc, update);
    const description = [...doc.getText('description').toString()].slice(0, 10_000).join('');
    return { description, descriptionState: Buffer.from(Y.encodeStateAsUpdate(doc)).toString('base64') };
  });
}

function unlessDamaged<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    return void console.warn('An update of a description is damaged:', error);
  }
}
