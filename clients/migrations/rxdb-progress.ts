/** Takes over what the RxDB adapters of earlier releases have stored in RxDB's checkpoint. */
import { stampFrom } from '../connection/site-clock.ts';
import { isEdited, withUnknownBasis } from '../rxdb/edits.ts';
import type { LocalCopy } from '../rxdb/local-copy.ts';
import type { Progress, Push } from '../rxdb/progress.ts';

/** The members of the first format. */
interface FirstFormat {
  readonly checkpoint: { readonly token: string } | null;
  readonly created?: readonly string[];
  readonly refused?: string | null;
  readonly load?: string;
  readonly isLoading?: boolean;
}

/** A progress in the format of any release. */
export type StoredProgress = FirstFormat &
  Partial<Omit<Progress, 'push'>> & {
    readonly push: (Pick<Push, 'key' | 'rows' | 'isAnswered'> & Partial<Push>) | null;
  };

/** The members by which `isProgress` and `isOfFirstFormat` know the present format, also in a tab of 0.4.0. */
export const presentFormat: FirstFormat = { checkpoint: null, isLoading: false };

/** Whether a checkpoint is of this adapter. A collection may have other replications too. */
export const isProgress = (stored: Partial<StoredProgress> | undefined): stored is StoredProgress =>
  stored?.push !== undefined && stored.isLoading !== undefined;

export const isOfFirstFormat = ({ client, checkpoint }: StoredProgress): boolean =>
  client === undefined || checkpoint !== null;

/** The members that the present format has. An old push was stored after its edits, and before its first attempt. */
export async function presentMembersOf(
  stored: StoredProgress,
  savedAt: number,
  copy: LocalCopy,
): Promise<Partial<Progress>> {
  const {
    checkpoint: _checkpoint,
    created: _created,
    refused: _refused,
    load: _load,
    isLoading: _isLoading,
    push,
    ...members
  } = stored;
  if (push === null) return { ...members, push };
  const undated = push.writtenAt === undefined ? push.rows : [];
  const documents = await copy.read(undated.map((row) => row.newDocumentState._id));
  const writtenAt = Math.min(savedAt, ...Array.from(documents.values(), ({ made }) => made.last));
  return { ...members, push: { basedOn: null, writtenAt, isAll: true, since: stampFrom(savedAt), ...push } };
}

/** Nobody knows what the users of the unsent edits had seen. @returns the changes of the progress */
export async function migrateFirstFormat(
  { checkpoint, isLoading, created = [], refused }: FirstFormat,
  { sentUpTo, unread }: Progress,
  copy: LocalCopy,
): Promise<Partial<Progress>> {
  const edited: string[] = [];
  await copy.scan(sentUpTo, async (documents) => {
    for (const [id, found] of documents) if (isEdited(found)) edited.push(id);
  });
  await copy.change(edited, (_, local) => withUnknownBasis(local));
  const token = isLoading ? undefined : checkpoint?.token;
  return {
    tokens: token === undefined ? null : { newest: token, lasting: token },
    unread: [...unread, ...created, ...(refused == null ? [] : [refused])],
    lacksConflicts: token !== undefined,
  };
}
