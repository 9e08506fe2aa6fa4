/** Draws writes. Nothing has run yet, so a write may name a document that will be gone, or hidden from its writer. */
import type { Random } from '../../simulation/random.ts';
import { collectionOf, type Field, type Name } from '../model/journal.ts';
import { postOf } from '../model/rights.ts';
import { firstDocuments } from './first-documents.ts';
import { type Edit, uniqueValue, users, type Values } from './steps.ts';

/** What the writes of an episode compete for. */
export interface Focus {
  readonly document: Name;
  readonly field: Field;
}

/** `field` changes the focus in the usual way of its kind. */
export type EditKind = 'field' | 'clear' | 'upsert' | 'create' | 'remove' | 'filter' | 'rights' | 'share' | 'invalid';

const wards = ['wards/w1', 'wards/w2'];
const dependents: Readonly<Record<string, string>> = { wards: 'charts', charts: 'notes', topics: 'replies' };

export class EditDrawer {
  readonly #random: Random;
  readonly #parentsByDocument = new Map(Object.entries(firstDocuments).map(([name, { parent }]) => [name, parent]));
  readonly #removed = new Set<Name>();
  readonly #tagsByDocument = new Map<Name, string>();
  #lastFile: string | undefined;
  #increments = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Prefers documents that no step removes. */
  document(...collections: string[]): Name {
    const all = [...this.#parentsByDocument.keys()].filter((name) => collections.includes(collectionOf(name)));
    const left = all.filter((name) => !this.#lineOf(name).some((above) => this.#removed.has(above)));
    return this.#random.pick(left.length > 0 && this.#random.chance(0.9) ? left : all);
  }

  erasure(document: Name): Edit {
    this.#removed.add(document);
    return { kind: 'erase', document };
  }

  /** @param number of the step */
  edit(kind: EditKind, focus: Focus, number: number): Edit {
    const random = this.#random;
    const { document, field } = focus;
    const collection = collectionOf(document);
    if (collection === 'posts') return this.#ofPost(document, kind);
    switch (kind) {
      case 'field':
        return this.#ofField(focus, number);
      case 'clear':
        return { kind, document, field };
      case 'upsert':
        return this.#upsert(document, this.#values(field, number));
      case 'create':
        return this.#creation(document, number);
      case 'remove': {
        const removed = random.chance(0.75) ? document : random.pick(this.#lineOf(document));
        this.#removed.add(removed);
        return { kind, document: removed };
      }
      case 'filter': {
        const documents = [...new Set([document, this.document(collection)])];
        if (random.chance(0.15)) return { kind: 'remove by filter', documents };
        return { kind: 'update by filter', documents, values: this.#values(field, number) };
      }
      case 'rights': {
        if (collection === 'charts' && random.chance(0.4))
          return { kind: 'update', document, values: { parent: random.pick(wards) } };
        const ward = this.#lineOf(document).find((name) => wards.includes(name)) ?? random.pick(wards);
        return this.#ofPost(postOf(ward, random.pick(users)), random.pick(['remove', 'upsert', 'field']));
      }
      case 'share': {
        const photo = this.#lastFile ?? uniqueValue('photo', number);
        return { kind: 'update', document: this.document('charts', 'topics'), values: { photo } };
      }
      case 'invalid':
        return { kind, document, amount: this.#amount() };
    }
  }

  #lineOf(document: Name): readonly Name[] {
    const parent = this.#parentsByDocument.get(document);
    return parent ? [document, ...this.#lineOf(parent)] : [document];
  }

  #amount(): number {
    this.#increments += 1;
    return 2 ** (this.#increments - 1);
  }

  #values(field: Field, number: number): Values {
    // The space is work for `migrate`.
    if (['title', 'tags', 'visits'].includes(field)) return { title: `${uniqueValue('title', number)} ` };
    if (field === 'photo') this.#lastFile = uniqueValue(field, number);
    return { [field]: uniqueValue(field, number) };
  }

  #ofField({ document, field }: Focus, number: number): Edit {
    if (field === 'visits') {
      const isCustom = collectionOf(document) === 'charts' && this.#random.chance(0.5);
      return { kind: isCustom ? 'visit' : 'increment', document, amount: this.#amount() };
    }
    if (field !== 'tags') return { kind: 'update', document, values: this.#values(field, number) };
    const former = this.#tagsByDocument.get(document) ?? firstDocuments[document]?.tags;
    if (former && this.#random.chance(0.5))
      return { kind: this.#random.chance(0.7) ? 'discard' : 'add', document, tag: former };
    const tag = uniqueValue(field, number);
    this.#tagsByDocument.set(document, tag);
    return { kind: 'add', document, tag };
  }

  #ofPost(document: Name, kind: EditKind): Edit {
    const role = this.#random.pick(['DOCTOR', 'NURSE']);
    if (kind === 'remove' || kind === 'clear') return { kind: 'remove', document };
    if (kind === 'field') return { kind: 'update', document, values: { role } };
    return { kind: 'upsert', document, values: { parent: document.replace(/posts(.*)-.*/, 'wards$1'), role } };
  }

  #upsert(document: Name, values: Values): Edit {
    const parent = this.#parentsByDocument.get(document);
    return { kind: 'upsert', document, values: parent ? { parent, ...values } : values };
  }

  /** Creates a dependent of the document, or a document beside it. */
  #creation(near: Name, number: number): Edit {
    const below = this.#random.chance(0.6) ? dependents[collectionOf(near)] : undefined;
    const collection = below ?? collectionOf(near);
    const document = `${collection}/${collection.charAt(0)}${number}`;
    this.#parentsByDocument.set(document, below ? near : this.#parentsByDocument.get(near));
    return this.#upsert(document, { ...this.#values('title', number), ...this.#values('body', number) });
  }
}
