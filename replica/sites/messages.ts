/** The messages between a spoke and its hub, as bytes. See docs/internals/formats.md, "Links between sites". */
import { siteLimits } from '../../common/limits/linked-sites.ts';
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import { listedStamps, readListed, readNumbers, writeListed, writeNumbers } from '../codec/sites-codec.ts';
import { StampWriter } from '../codec/stamp-codec.ts';
import { StringTable } from '../codec/strings.ts';
import type { DocumentName, Listed, Numbers } from '../crdt/delta.ts';

/** The format of the messages. `hello` and `ended` never change, so sites can tell each other theirs. */
export const linkFormat = 1;

interface Codec<Value> {
  write(writer: ByteWriter, value: Value): void;
  read(reader: ByteReader): Value;
}

type Shape = Readonly<Record<string, Codec<unknown>>>;
type ValuesOf<Codecs extends Shape> = { readonly [Key in keyof Codecs]: ReturnType<Codecs[Key]['read']> };

const newWriter = () => new ByteWriter(new StringTable('FIRST_USE'));
const readerOf = (message: Uint8Array) => new ByteReader(message, 'a message of the other site', 0, 'FIRST_USE');

const count: Codec<number> = { write: (writer, value) => writer.varint(value), read: (reader) => reader.varint() };
const signed: Codec<number> = {
  write: (writer, value) => writer.varint(value < 0 ? -2 * value - 1 : 2 * value),
  read(reader) {
    const zigzag = reader.varint();
    return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
  },
};
const text: Codec<string> = { write: (writer, value) => writer.text(value), read: (reader) => reader.rareText() };
const name: Codec<string> = { write: (writer, value) => writer.string(value), read: (reader) => reader.string() };
const bytes: Codec<Uint8Array> = { write: (writer, value) => writer.sized(value), read: (reader) => reader.sized() };
const numbers: Codec<Numbers> = { write: writeNumbers, read: readNumbers };
const flag: Codec<boolean> = {
  write: (writer, value) => writer.byte(Number(value)),
  read: (reader) => reader.byte() === 1,
};

/** A last field that older readers pass over, and older writers leave out. */
const optionalFlag = (tag: number): Codec<boolean> => ({
  write(writer, value) {
    if (!value) return;
    writer.varint(tag);
    writer.varint(0);
  },
  read: (reader) => reader.skips(tag) && reader.sized().length === 0,
});

/** Like `optionalFlag`, with a value. */
const optionalField = <Value>(tag: number, codec: Codec<Value>): Codec<Value | undefined> => ({
  write(writer, value) {
    if (value === undefined) return;
    const field = newWriter();
    codec.write(field, value);
    writer.varint(tag);
    writer.sized(field.take());
  },
  read: (reader) => (reader.skips(tag) ? codec.read(readerOf(reader.sized())) : undefined),
});

const list = <Item>(item: Codec<Item>): Codec<readonly Item[]> => ({
  write(writer, items) {
    writer.varint(items.length);
    for (const one of items) item.write(writer, one);
  },
  read(reader) {
    const length = reader.count(1);
    if (length > siteLimits.messageItems) throw reader.malformed('a list is too long');
    return Array.from({ length }, () => item.read(reader));
  },
});

const optional = <Value>(codec: Codec<Value>): Codec<Value | undefined> => ({
  write(writer, value) {
    flag.write(writer, value !== undefined);
    if (value !== undefined) codec.write(writer, value);
  },
  read: (reader) => (flag.read(reader) ? codec.read(reader) : undefined),
});

const record = <Codecs extends Shape>(codecs: Codecs): Codec<ValuesOf<Codecs>> => ({
  write(writer, values) {
    for (const [key, codec] of Object.entries(codecs)) codec.write(writer, values[key]);
  },
  read: (reader) =>
    Object.fromEntries(Object.entries(codecs).map(([key, codec]) => [key, codec.read(reader)])) as ValuesOf<Codecs>,
});

export interface ListedDocument extends DocumentName {
  readonly listed: Listed;
}

/** The documents of a page share their stamps. Their places in the log mean nothing at another site. */
const documents: Codec<readonly ListedDocument[]> = {
  write(writer, all) {
    const stamps = new StampWriter({ hasPlaces: false });
    writer.varint(all.length);
    for (const { collection, id, listed } of all) {
      writer.string(collection);
      writer.text(id);
      writeListed(writer, stamps, listed);
    }
  },
  read(reader) {
    const stamps = listedStamps();
    return reader.list(3, () => ({
      collection: name.read(reader),
      id: text.read(reader),
      listed: readListed(reader, stamps),
    }));
  },
};

const head = record({ log: text, position: count, mark: text });
const attachment = record({
  ...{ id: text, sha256: text, size: count, filename: optional(text), contentType: text, metadata: text },
  receipt: optional(text),
});

type AttachmentRecord = ReturnType<typeof attachment.read> & { readonly detectedType?: string | undefined };

const attachments: Codec<readonly AttachmentRecord[]> = list(attachment);
const detectedTypes = optionalField(1, list(record({ id: text, type: text })));

/** Adds the detected types of a message's attachments, as a last field. */
const withDetectedTypes = <Values extends { readonly records: readonly AttachmentRecord[] }>(
  codec: Codec<Values>,
): Codec<Values> => ({
  write(writer, values) {
    const types = values.records.flatMap(({ id, detectedType: type }) => (type === undefined ? [] : { id, type }));
    codec.write(writer, values);
    detectedTypes.write(writer, types.length > 0 ? types : undefined);
  },
  read(reader) {
    const values = codec.read(reader);
    const types = new Map(detectedTypes.read(reader)?.map(({ id, type }) => [id, type]));
    const typed = (one: AttachmentRecord) => (types.has(one.id) ? { ...one, detectedType: types.get(one.id) } : one);
    return { ...values, records: values.records.map(typed) };
  },
});

const answer = record({ question: text, isReached: flag });
const names = list(record({ collection: name, id: text }));
/** The last range of a collection has no end. */
const range = { after: text, upTo: optional(text) };
/** A range without documents has an empty digest. */
const comparedRange = record({ ...range, digest: text });
/** With `rest`, it lists only some documents, and `rest` is the digest of the others. */
const listedRange = record({ ...range, digests: list(record({ id: text, digest: text })), rest: optional(text) });
/**
 * The hub's chain hashes, packed, for the positions up to the page's cursor (S19). With `continues`, the spoke has
 * those before them.
 */
const pageMarks = record({ after: count, continues: flag, bytes });

export type PageMarks = ReturnType<typeof pageMarks.read>;
export type ComparedRange = ReturnType<typeof comparedRange.read>;
export type ListedRange = ReturnType<typeof listedRange.read>;

/** `probed` has the place of a state in this list. */
export const bridgeStates = ['CONNECTING', 'PAUSED', 'COMPARING', 'FOLLOWING'] as const;

/** The place of a kind in this table is its first byte. */
const kinds = {
  hello: record({ format: count }),
  ended: record({ problem: text }),
  welcome: record({
    name: text,
    scope: text,
    shared: list(text),
    writable: list(text),
    filters: text,
    confirmed: numbers,
  }),
  /** S15. Asks whether the hub's history has the cursor, and which of its numbers are lower than these. */
  check: record({ cursor: optional(head), seen: numbers }),
  /** With `isRecalled`, the hub asks for the spoke's copies. */
  checked: record({ hasCursor: flag, lower: numbers, isRecalled: optionalFlag(1) }),
  /** With `wantsMarks`, the spoke asks for the hub's chain hashes, and says where those that it has end (S19). */
  open: record({ cursor: optional(head), wantsMarks: optionalField(1, record({ after: optional(head) })) }),
  opened: record({ continues: flag }),
  /**
   * `records` describes the attachments of the writes (S21). `refused` has the indexes of the `deltas` that the hub has
   * refused before (S7).
   */
  push: withDetectedTypes(record({ deltas: list(bytes), refused: list(count), records: attachments, isOverdue: flag })),
  pushed: record({}),
  compare: record({ collection: name, ranges: list(comparedRange), listsAll: flag }),
  listing: record({ collection: name, ranges: list(listedRange) }),
  compared: record({}),
  want: record({ documents: names }),
  follow: record({}),
  /**
   * With `end`, the pages so far lead to one state of the hub. `confirmed` has the numbers that changed.
   * `untouched` names those of its documents that no write has touched since the cursor of `open`.
   * S37. `atCursor` goes with `end`: see `CursorNumbers`. So does `marks`.
   */
  page: record({
    documents,
    untouched: names,
    end: optional(record({ cursor: head, confirmed: numbers, answers: list(answer) })),
    atCursor: optionalField(1, record({ isWhole: flag, numbers })),
    marks: optionalField(2, pageMarks),
  }),
  took: record({ messages: count }),
  /** For operators. `clockAhead` is in seconds, the other times are in milliseconds. */
  probe: record({ clockAhead: signed }),
  probed: record({ state: count, backlog: count, backlogAge: count, now: count }),
  /** Asks whether the hub has all that these tokens show (S19). The end of a page has the answers. */
  ask: record({ tokens: list(text) }),
  /** Only a recalled spoke sends it. `known` has numbers up to which the hub had all writes at the cursor. */
  copies: withDetectedTypes(record({ documents, records: attachments, known: numbers })),
  returned: record({}),
} as const;

type Kinds = typeof kinds;
export type Message<Kind extends keyof Kinds = keyof Kinds> = {
  [Each in Kind]: { readonly kind: Each } & ReturnType<Kinds[Each]['read']>;
}[Kind];

const table: readonly (readonly [string, Codec<object>])[] = Object.entries(kinds);

export function encodeMessage(message: Message): Uint8Array {
  const writer = newWriter();
  const tag = table.findIndex(([kind]) => kind === message.kind);
  writer.byte(tag);
  table[tag]?.[1].write(writer, message);
  return writer.take();
}

/** @throws {MalformedBytesError} */
export function decodeMessage(message: Uint8Array): Message {
  const reader = readerOf(message);
  const [kind, codec] = table[reader.byte()] ?? [];
  if (codec === undefined) throw reader.malformed('its kind is unknown');
  const decoded = { kind, ...codec.read(reader) } as Message;
  reader.fieldsToEnd();
  return decoded;
}

/** Undefined if the first byte is no kind. */
export const kindOf = (message: Uint8Array): string | undefined => table[message[0] ?? -1]?.[0];
