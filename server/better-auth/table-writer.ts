/** Writes the rows of one model. A write counts only if the log has its row as the write found it. */
import { valueAt } from '../../replica/crdt/document.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { RequestMemory } from '../../resolvers/request-memory.ts';
import { writerOf } from '../../resolvers/typed/extension-tools.ts';
import { definitionOf } from '../../resolvers/typed/resolver-writer.ts';
import { checkUpsert } from '../../resolvers/typed/writes.ts';
import type { Run } from './database.ts';
import { columnBy, type Model, type Models, serialsCollection } from './models.ts';
import { linkPerson } from './persons.ts';
import { fieldsOf, type Row, rowOf } from './rows.ts';

export class TableWriter {
  readonly #run: Run;
  readonly #model: Model;
  readonly #models: Models;
  readonly #typed: ReturnType<typeof writerOf>;

  constructor(run: Run, model: Model, models: Models) {
    this.#run = run;
    this.#model = model;
    this.#models = models;
    this.#typed = writerOf(run.context, run.writer, run.newId);
  }

  find(filter: Filter, first?: number): readonly StoredDocument[] {
    return atOnce(this.#run.writer.page({ collection: this.#model.collection, filter, order: [], first })).documents;
  }

  /** @throws {NotUniqueError} the id is taken, which is how Better Auth detects a replay */
  create(row: Row, isSerial: boolean): Row {
    const { writer, newId } = this.#run;
    const context = { ...this.#run.context, reader: writer, memory: new RequestMemory() };
    const id = isSerial ? this.#serial(row.id) : (row.id ?? newId());
    const input = { ...fieldsOf(this.#model, row), _id: String(id) };
    const create = checkUpsert(
      definitionOf(context, this.#model.collection),
      input,
      this.#model.key,
      'CREATE',
      context,
    );
    return this.#linked(atOnce(create(writer, newId)));
  }

  update(document: StoredDocument, changes: Row): Row {
    const { key } = this.#model;
    // A renewal must work during an outage. It restores no token of a removed session, and what it leaves expires.
    const isRenewal = key === 'session' && changes[columnBy(this.#model, 'key', 'expiresAt').name] !== undefined;
    if (!isRenewal) this.#require(document);
    return this.#set(document, changes);
  }

  increment(document: StoredDocument, steps: Readonly<Record<string, number>>, changes: Row = {}): Row {
    this.#require(document);
    const row = rowOf(this.#model, document);
    const sums = Object.entries(steps).map(([name, step]) => [name, Number(row[name]) + step]);
    return this.#set(document, { ...changes, ...Object.fromEntries(sums) });
  }

  remove(document: StoredDocument): void {
    // Better Auth reports a sign-out as done even if the removal fails, so it must work during an outage.
    if (this.#model.key === 'session') this.#typed.remove(document.collection, document.id);
    else this.consume(document);
  }

  consume(document: StoredDocument): Row {
    this.#require(document);
    this.#typed.remove(document.collection, document.id);
    return rowOf(this.#model, document);
  }

  #require({ collection, id }: StoredDocument): void {
    this.#run.writer.require(collection, id);
  }

  #set(document: StoredDocument, changes: Row): Row {
    const { collection, id } = document;
    const row = rowOf(this.#model, document);
    // A caller may pass the whole row, which would bring a concurrently removed one back.
    const isKept = (name: string) => this.#model.key === 'session' && changes[name] === row[name];
    const changed = Object.fromEntries(Object.entries(changes).filter(([name]) => !isKept(name)));
    this.#typed.update(collection, id, { set: fieldsOf(this.#model, changed) });
    return this.#linked(this.#run.writer.get(collection, id) ?? document);
  }

  #linked(document: StoredDocument): Row {
    const row = rowOf(this.#model, document);
    linkPerson(this.#typed, this.#models, this.#model, row);
    return row;
  }

  #serial(given: unknown): number {
    const { writer } = this.#run;
    const { key } = this.#model;
    writer.require(serialsCollection, key);
    const counter = writer.get(serialsCollection, key);
    const last = counter ? Number(valueAt(counter.state, ['last'])) : 0;
    const id = typeof given === 'number' ? given : last + 1;
    this.#typed.upsert(serialsCollection, { _id: key, last: Math.max(last, id) });
    return id;
  }
}
