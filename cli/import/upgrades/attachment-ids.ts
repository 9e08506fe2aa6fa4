/**
 * Finds the attachments of an export whose files were uploaded again, and got other ids. An id covers the media type.
 * Preview 1 took that from the client, and the server takes it from the bytes.
 */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import * as z from 'zod';
import { isRecord } from '../../../common/is-record.ts';
import { commandLimits } from '../../../common/limits/commands.ts';
import { idOf } from '../../../uploads/records/attachments.ts';
import type { Server } from '../../client/server.ts';

/** What clients claim for a file of another type. */
const claimedTypes = [
  'application/octet-stream',
  'binary/octet-stream',
  'application/x-www-form-urlencoded',
  'application/x-zip-compressed',
  'application/pdf',
  'text/plain',
  ...['png', 'jpeg', 'jpg', 'gif', 'webp'].map((name) => `image/${name}`),
  ...['mp3', 'mpeg', 'wav', 'x-wav', 'webm'].map((name) => `audio/${name}`),
  'video/mp4',
];

const listedType = z.object({ id: z.string(), sha256: z.string(), size: z.number(), filename: z.string().nullable() });
type Listed = z.infer<typeof listedType>;

const token = /(?<=\{"\$attachment":")attachment_[0-9a-f]{64}(?="\})/g;
const attachmentsPerQuery = 20;

export class AttachmentIds {
  readonly #server: Server;
  readonly #warn: (topic: string, message: string) => void;
  #listed: Promise<ReadonlyMap<string, Listed> | undefined> | undefined;
  #idsByFormer: Promise<ReadonlyMap<string, string>> | undefined;

  constructor(server: Server, warn: (topic: string, message: string) => void) {
    this.#server = server;
    this.#warn = warn;
  }

  /** @param json of a document @returns it with the ids that its files have on this server */
  async renew(json: string): Promise<string> {
    this.#listed ??= this.#list();
    const listed = await this.#listed;
    if (listed === undefined || (json.match(token) ?? []).every((id) => listed.has(id))) return json;
    this.#idsByFormer ??= this.#formerIdsOf([...listed.values()]);
    const idsByFormer = await this.#idsByFormer;
    return json.replace(token, (id) => {
      const found = listed.has(id) ? id : idsByFormer.get(id);
      if (found === undefined)
        this.#warn('attachments', `the server lacks ${id}, and maybe others: upload the files, and repeat the import`);
      return found ?? id;
    });
  }

  /** Undefined for all but the admin, and if the server has too many. */
  async #list(): Promise<ReadonlyMap<string, Listed> | undefined> {
    const { ok, body } = await this.#server.get('attachments');
    if (!ok || body === null) return undefined;
    const listed = new Map<string, Listed>();
    const input = Readable.from(body);
    for await (const line of createInterface({ input })) {
      const attachment = listedType.parse(JSON.parse(line));
      if (listed.set(attachment.id, attachment).size > commandLimits.importAttachmentsKept) break;
    }
    input.destroy();
    return listed.size > commandLimits.importAttachmentsKept ? undefined : listed;
  }

  async #formerIdsOf(all: readonly Listed[]): Promise<ReadonlyMap<string, string>> {
    const idsByFormer = new Map<string, string>();
    for (let start = 0; start < all.length; start += attachmentsPerQuery) {
      const some = all.slice(start, start + attachmentsPerQuery);
      const fields = some.map(({ id }, index) => `a${index}: attachment(id: ${JSON.stringify(id)}) { metadata }`);
      const data = await this.#server.ask(`{ ${fields.join(' ')} }`, {});
      for (const [index, { id, sha256, size, filename }] of some.entries()) {
        const found = data[`a${index}`];
        const content = {
          sha256,
          size,
          filename: filename ?? undefined,
          metadata: z.json().parse(isRecord(found) ? found.metadata : {}),
        };
        for (const contentType of claimedTypes) idsByFormer.set(idOf({ ...content, contentType }), id);
      }
    }
    return idsByFormer;
  }
}
