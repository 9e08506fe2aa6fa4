/** Attachments that both sites of the property have, whoever may see them. */
import { createHash } from 'node:crypto';
import { attachmentOf, UploadedFile } from '../../uploads/records/uploaded-file.ts';
import type { Api } from '../schema/api.ts';
import { operator } from './rights.ts';

const texts = ['red', 'green'];
const contentType = 'text/plain';

export const photoIds: readonly string[] = texts.map((text) => {
  const sha256 = createHash('sha256').update(text).digest('hex');
  return attachmentOf(new UploadedFile(sha256, text.length, text, contentType), {}).record.id;
});

export async function uploadPhotos(api: Api): Promise<void> {
  for (const text of texts) {
    const file = await api.file(text, text, contentType);
    await api.as(operator).run('mutation ($file: File!) { uploadAttachment(file: $file) { id } }', { file });
  }
}
