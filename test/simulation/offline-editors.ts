/**
 * The clients of a schedule that edit what they have read some time ago, and ordinary ones beside them. Each edit writes
 * a value of its own, its event's id. Whatever fails, only an edit that had seen a value takes it away (W1).
 */
import { DocumentNotFoundError, TypeMismatchError } from '../../common/errors.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { DocumentWriter, EarlierWrite } from '../../replica/transaction.ts';
import { keyOf, sendUntilAnswered } from './keyed-writes.ts';
import type { Machine } from './machine.ts';
import { eventCollection } from './oracle.ts';
import { chaosOf, count, type Request, writeEvent } from './workload.ts';
import type { World } from './world.ts';

interface Copy {
  readonly token: string;
  readonly events: ReadonlySet<string>;
}

interface Editor {
  readonly client: string | undefined;
  copy: Copy | undefined;
  /** Its edits are sent one after the other. */
  outbox: Promise<void>;
  waiting: number;
}

interface Edit {
  readonly id: string;
  readonly note: string;
  /** Undefined: it removes the note. */
  readonly field: string | undefined;
  readonly isRemoval: boolean;
  /** The events that its author had seen or written. */
  readonly seen: Set<string>;
  /** The origins that have run it. */
  readonly runs: Set<string>;
  /** The values that any of them took away. */
  readonly taken: Set<unknown>;
  /** Whether each of them had all that its token shows. */
  isPlaced: boolean;
}

const collection = 'drafts';
const fields = ['x', 'y'];
const noCounters = () => false;
const eventsIn = (reader: DocumentReader) => Array.from(reader.all(eventCollection), ({ id }) => id);

export class OfflineEditors {
  readonly #world: World;
  readonly #editors: readonly Editor[];
  readonly #edits: Edit[] = [];
  readonly #editsByClient = new Map<string | undefined, string[]>();

  constructor(world: World) {
    this.#world = world;
    this.#editors = ['a', 'b', 'c', undefined].map((digit) => {
      return { client: digit?.repeat(16), copy: undefined, outbox: Promise.resolve(), waiting: 0 };
    });
  }

  async act(machine: Machine): Promise<void> {
    const { random } = this.#world;
    const editor = random.pick(this.#editors);
    // The slowest simulated replicas would never catch up with more.
    if (this.#edits.length >= 100 || editor.waiting > 3) return;
    if (random.chance(0.15)) await this.#send(machine, this.#newEdit([]), undefined);
    else if (editor.copy && random.chance(0.7)) await this.#editOffline(machine, editor, editor.copy);
    else if (machine.serving) {
      using view = machine.serving.replica.read();
      editor.copy = { token: view.token, events: new Set(eventsIn(view)) };
    }
  }

  checkAtRest(): void {
    const { machines, wasRolledBack } = this.#world;
    using view = machines.find(({ serving }) => serving)?.serving?.replica.read();
    const counted = this.#edits.filter(({ id }) => view?.get(eventCollection, id));
    for (const edit of counted) {
      const { id, note, field } = edit;
      if (edit.isRemoval || field === undefined) continue;
      const isKept = view !== undefined && valuesIn(view, note).includes(id);
      const over = counted.filter((other) => other.note === note && (other.field ?? field) === field);
      const replacing = over.filter(({ seen }) => seen.has(id));
      if (!isKept && replacing.length === 0) this.#world.violation('editors', `${id} is gone, and nobody had seen it`);
      // M29. A twin with its key is another write, and a value comes back if the run that took it is void or lost.
      const mayBeBack = this.#edits.some(
        (other) => other.taken.has(id) && (other.runs.size > 1 || !counted.includes(other)),
      );
      const hasDoubts = wasRolledBack || edit.runs.size > 1 || mayBeBack;
      const sure = hasDoubts ? undefined : replacing.find(({ isPlaced }) => isPlaced);
      if (isKept && sure) this.#world.violation('editors', `${id} is kept, although ${sure.id} had seen it`);
    }
  }

  #editOffline(machine: Machine, editor: Editor, copy: Copy): Promise<void> {
    const { random, scheduler } = this.#world;
    const { client } = editor;
    const own = (client && this.#editsByClient.get(client)) || [];
    const edit = this.#newEdit([...copy.events, ...own]);
    this.#editsByClient.set(client, [...own, edit.id]);
    const basedOn = decodeToken(copy.token, 'basedOn');
    const earlier = { basedOn, writtenAt: machine.clock.now(), client, isDefaultClient: false };
    const delay = random.pick([0, 0, 100, 1_000]);
    editor.waiting += 1;
    editor.outbox = editor.outbox.then(async () => {
      await new Promise<void>((resolve) => scheduler.after(delay, resolve));
      await this.#send(machine, edit, earlier);
      editor.waiting -= 1;
    });
    return editor.outbox;
  }

  #newEdit(seen: readonly string[]): Edit {
    const { random, ledger } = this.#world;
    const field = random.chance(0.07) ? undefined : random.pick(fields);
    const edit = {
      ...{ id: ledger.begin('any', true).id, note: `n${random.below(2)}`, field },
      ...{ isRemoval: field === undefined || random.chance(0.15), seen: new Set(seen), runs: new Set<string>() },
      ...{ taken: new Set(), isPlaced: true },
    };
    this.#edits.push(edit);
    return edit;
  }

  #send(machine: Machine, edit: Edit, earlier: EarlierWrite | undefined): Promise<void> {
    const { random, ledger } = this.#world;
    const operation = ledger.operations.get(edit.id);
    if (operation === undefined) throw new Error('an edit has an event');
    const facts = random.chance(0.3) ? { counter: 'c0', by: 1 } : {};
    const chaos = random.chance(0.5) ? chaosOf(random) : undefined;
    const request: Request = (writer) => {
      const here = new Set(eventsIn(writer));
      if (earlier === undefined) for (const event of here) edit.seen.add(event);
      if (earlier === undefined || [...edit.seen].some((event) => !here.has(event))) edit.isPlaced = false;
      const event = writeEvent(writer, edit.id, facts, 0);
      edit.runs.add(event.state.lastWriter.origin);
      if (facts.counter) count(writer, facts.counter, facts.by);
      if (chaos) attempt(writer, chaos);
      const before = valuesIn(writer, edit.note);
      write(writer, edit);
      const after = valuesIn(writer, edit.note);
      for (const value of before) if (!after.includes(value)) edit.taken.add(value);
      return event;
    };
    const keyed = { operation, key: keyOf(operation), requests: [request], earlier, answer: undefined };
    return sendUntilAnswered(this.#world, machine, keyed);
  }
}

/** The shown and the retained values of a note. */
function valuesIn(reader: Pick<DocumentReader, 'get'>, note: string): readonly unknown[] {
  const { map } = reader.get(collection, note)?.state.root ?? {};
  return fields.flatMap((field) => map?.get(field)?.registers ?? []).map(({ value }) => value);
}

function write(writer: DocumentWriter, { id, note, field, isRemoval }: Edit): void {
  if (field === undefined) writer.remove(collection, note);
  else if (!isRemoval) writer.upsert(collection, note, { [field]: id }, 'UPDATE_DIFFERENT', noCounters);
  else if (writer.get(collection, note)) {
    // A remnant of which nothing is left would not be found.
    writer.asOfNow(() => writer.upsert(collection, note, { touchedBy: id }, 'MERGE', noCounters));
    writer.update(collection, note, [{ kind: 'remove', path: [field] }], noCounters);
  }
}

/** A random write may not fit the document. */
function attempt(writer: DocumentWriter, request: Request): void {
  try {
    writer.atomically(() => request(writer));
  } catch (error) {
    if (!(error instanceof TypeMismatchError || error instanceof DocumentNotFoundError)) throw error;
  }
}
