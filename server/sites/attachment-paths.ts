/** S21. How a spoke names an attachment in its requests to the hub. */
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import { linkPath } from './hub-settings.ts';

export const linkedAttachmentsPath = `${linkPath}/attachments`;

export const offsetHeader = 'upload-offset';

/** The hub's answer to the bytes of an attachment whose record it lacks: Precondition Required. */
export const lacksRecordStatus = 428;

export interface Wish {
  readonly attachment: string;
  /** A document that contains it, as far as the spoke knows. */
  readonly through: DocumentKey;
}

export const textOfWish = ({ attachment, through: { collection, id } }: Wish): string =>
  `${attachment}?${new URLSearchParams({ collection, id })}`;

export function wishIn(text: string): Wish {
  const [attachment = '', query] = text.split('?', 2);
  const parameters = new URLSearchParams(query);
  return { attachment, through: { collection: parameters.get('collection') ?? '', id: parameters.get('id') ?? '' } };
}
