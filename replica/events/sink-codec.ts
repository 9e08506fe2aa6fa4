/** The states of sinks, and commands, as text. See docs/internals/formats.md, "System collections". */
import type { ByteReader } from '../codec/byte-reader.ts';
import type { ByteWriter } from '../codec/byte-writer.ts';
import { fromText, readFlag, toText } from './binary-text.ts';
import type { Place } from './place.ts';
import type { Selection, SinkCommand, SinkState } from './sink-state.ts';

const kinds = ['declare', 'tidy', 'acknowledge', 'replay'] as const;

export const encodeSinkState = (state: SinkState): string =>
  toText((writer) => {
    for (const text of [state.birth, state.epoch]) writer.text(text);
    for (const place of [state.oldest, state.newest, state.cursor]) writePlace(writer, place);
    for (const number of [state.bytes, state.clock, state.droppedUpTo]) writer.varint(number);
    writer.varint(state.declarations.length);
    for (const { selection, confirmedAt } of state.declarations) {
      writeSelection(writer, selection);
      writer.varint(confirmedAt);
    }
  });

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export const decodeSinkState = (text: string): SinkState =>
  fromText(text, 'the state of a sink', (reader) => ({
    ...{ birth: reader.text(), epoch: reader.text() },
    ...{ oldest: readPlace(reader), newest: readPlace(reader), cursor: readPlace(reader) },
    ...{ bytes: reader.varint(), clock: reader.varint(), droppedUpTo: reader.varint() },
    declarations: reader.list(6, () => ({ selection: readSelection(reader), confirmedAt: reader.varint() })),
  }));

export const encodeCommands = (commands: readonly SinkCommand[]): string =>
  toText((writer) => {
    writer.varint(commands.length);
    for (const command of commands) {
      writer.text(command.sink);
      writer.byte(kinds.indexOf(command.kind));
      if ('selection' in command) writeSelection(writer, command.selection);
      if ('to' in command) writePlace(writer, command.to);
      if ('epoch' in command) writer.text(command.epoch);
    }
  });

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export const decodeCommands = (text: string): readonly SinkCommand[] =>
  fromText(text, 'the commands to sinks', (reader) => reader.list(2, () => readCommand(reader)));

function readCommand(reader: ByteReader): SinkCommand {
  const sink = reader.text();
  const kind = kinds[reader.byte()];
  switch (kind) {
    case 'declare':
      return { sink, kind, selection: readSelection(reader) };
    case 'tidy':
      return { sink, kind };
    case 'acknowledge':
      return { sink, kind, to: readPlace(reader), epoch: reader.text() };
    case 'replay':
      return { sink, kind, to: readPlace(reader) };
    default:
      throw reader.malformed('a command is unknown');
  }
}

function writePlace(writer: ByteWriter, { count, chain }: Place): void {
  writer.varint(count);
  writer.text(chain);
}

const readPlace = (reader: ByteReader): Place => ({ count: reader.varint(), chain: reader.text() });

function writeSelection(writer: ByteWriter, selection: Selection): void {
  const { collections, before, isPulled, keptMilliseconds, keptBytes } = selection;
  for (const flag of [before, isPulled]) writer.byte(Number(flag));
  for (const number of [keptMilliseconds, keptBytes]) writer.varint(number);
  writer.byte(Number(collections !== undefined));
  if (collections === undefined) return;
  writer.varint(collections.length);
  for (const name of collections) writer.text(name);
}

const readSelection = (reader: ByteReader): Selection => ({
  ...{ before: readFlag(reader), isPulled: readFlag(reader) },
  ...{ keptMilliseconds: reader.varint(), keptBytes: reader.varint() },
  collections: readFlag(reader) ? reader.list(1, () => reader.text()) : undefined,
});
