/**
 * A decoder written from docs/internals/formats.md alone, without code of the product. It does not check its input, and
 * has no limits. It returns arrays and objects with the names from that page.
 */

export class Specified {
  readonly #bytes: Uint8Array;
  readonly #remembers: boolean;
  readonly #stamps: Stamp[] = [];
  #strings: string[] = [];
  #at = 0;
  #before = { log: '', position: 0, origin: '', number: 0, time: 0 };

  constructor(bytes: Uint8Array, form: 'DELTAS' | 'DOCUMENTS') {
    this.#bytes = bytes;
    this.#remembers = form === 'DOCUMENTS';
  }

  byte(): number {
    return this.#bytes[this.#at++] ?? Number.NaN;
  }

  varint(): number {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = this.byte();
      value += BigInt(byte % 128) << shift;
      if (byte < 128) return Number(value);
    }
  }

  text(length = this.varint()): string {
    this.#at += length;
    return Buffer.from(this.#bytes.subarray(this.#at - length, this.#at)).toString();
  }

  string(head = this.varint()): string {
    if (head % 2 === 0) return this.#strings[head / 2] ?? 'missing';
    const text = this.text((head - 1) / 2);
    if (this.#remembers) this.#strings.push(text);
    return text;
  }

  list<Item>(read: () => Item, count = this.varint()): Item[] {
    return Array.from({ length: count }, read);
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  value(): unknown {
    const tag = this.byte();
    if (tag >= 128) return tag - 128;
    if (tag >= 64) return this.string(tag - 64);
    const view = Buffer.from(this.#bytes);
    const eight = () => {
      this.#at += 8;
      return this.#at - 8;
    };
    const readers: readonly (() => unknown)[] = [
      () => null,
      () => false,
      () => true,
      () => this.varint(),
      () => -this.varint(),
      () => view.readDoubleLE(eight()),
      () => view.readBigInt64LE(eight()),
      () => view.readBigUInt64LE(eight()),
      () => this.string(),
      () => this.list(() => this.value()),
      () => ({ object: this.list(() => [this.string(), this.value()]) }),
      () => ({ attachment: this.string() }),
    ];
    return readers[tag]?.();
  }

  readonly totals = () => [this.value(), this.value()];

  shared() {
    const base = { time: this.varint(), position: this.varint() };
    this.#strings = this.list(() => this.text());
    this.list(() => [this.varint(), this.text()]);
    return base;
  }

  deltaAlone() {
    const format = this.byte();
    const base = this.shared();
    const origin = this.text();
    const number = this.varint();
    const log = this.text();
    return { format, ...this.frame(base, { origin, log }, () => number) };
  }

  body(head: { readonly log: string; readonly origin: string; readonly firstNumber: number; readonly count: number }) {
    const format = this.byte();
    const base = this.shared();
    let last = 0;
    const deltas = this.list(() => {
      const delta = this.frame(base, head, (gap) => (last === 0 ? head.firstNumber : last + gap));
      last = delta.number;
      return delta;
    }, head.count);
    return { format, deltas };
  }

  frame(
    base: { readonly time: number; readonly position: number },
    { log, origin }: { readonly log: string; readonly origin: string },
    numberOf: (gap: number) => number,
  ) {
    const length = this.varint();
    const end = this.#at + length;
    const flags = this.byte();
    const time = base.time + this.varint();
    const gap = flags & 1 ? this.varint() : 1;
    const number = numberOf(gap);
    const position = base.position + (flags & 2 ? this.varint() : 0);
    const contextLog = flags & 4 ? this.string() : log;
    const others = flags & 8 ? this.list(() => [this.string(), this.varint()]) : [];
    const documents = this.list(
      () => ({ collection: this.string(), id: this.string(), operations: this.list(() => this.operation(origin)) }),
      flags & 32 ? this.varint() : 1,
    );
    const idempotency = flags & 64 ? this.idempotency() : undefined;
    const author = flags & 128 ? this.hex(8) : undefined;
    const conditions = this.field(1, end, () => this.list(() => this.condition()));
    const subject = this.field(2, end, () => this.string());
    const earlier = this.field(3, end, () => ({
      time: time - this.varint(),
      client: this.byte() ? this.hex(8) : undefined,
    }));
    const observed = this.field(4, end, () => new Map(this.list(() => [this.string(), this.varint()] as const)));
    this.#at = end;
    const context = { log: contextLog, position, numberBefore: number - gap, others };
    return { origin, number, time, context, documents, idempotency, author, conditions, subject, earlier, observed };
  }

  field<Field>(tag: number, end: number, read: () => Field): Field | undefined {
    const at = this.#at;
    if (at < end && this.varint() === tag && this.varint() > 0) return read();
    this.#at = at;
    return undefined;
  }

  condition() {
    const [collection, id, entries] = [this.string(), this.string(), this.varint()];
    return {
      collection,
      id,
      seen: entries > 0 ? { origin: this.string(), number: this.varint(), entries } : undefined,
    };
  }

  hex(length: number): string {
    return Array.from({ length }, () => this.byte().toString(16).padStart(2, '0')).join('');
  }

  idempotency() {
    const [key, fingerprint] = [this.hex(16), this.hex(4)];
    const count = this.varint();
    const results = this.list(
      () => {
        const head = this.varint();
        const names = this.list(
          () => (head % 3 === 2 ? [this.string()] : [this.string(), this.string()]),
          (head - (head % 3)) / 3,
        );
        return [head % 3, names];
      },
      Math.max(0, count - 1),
    );
    return [key, fingerprint, count === 0 ? undefined : results];
  }

  operation(own: string) {
    const tag = this.byte();
    const effect = this.effect(tag);
    return tag & 64 ? [...effect, this.list(() => [this.string() || own, this.varint()])] : effect;
  }

  effect(tag: number) {
    const keys = Math.floor(tag / 8) % 4;
    const path = this.list(() => this.string(), keys === 3 ? this.varint() : keys);
    const more = (tag & 32) !== 0;
    const isDefault = tag >= 128;
    const floors = () =>
      more
        ? this.list(() => [
            [...path, ...this.list(() => this.string())],
            this.string(),
            this.varint(),
            ...this.totals(),
          ])
        : [];
    switch (tag % 8) {
      case 0:
        return ['assign', path, isDefault, this.value(), floors()];
      case 1:
        return ['makeMap', path, isDefault];
      case 2:
        return ['makeCounter', path, isDefault, more ? this.value() : undefined];
      case 3:
        return ['increment', path, isDefault, this.varint(), more ? this.totals() : [0, 0], this.totals()];
      default:
        return ['remove', path, floors()];
    }
  }

  documentAlone() {
    return { format: this.byte(), ...this.document() };
  }

  chunk() {
    const format = this.byte();
    return {
      format,
      records: this.list(() => ({ collection: this.string(), id: this.text(), ...this.document() })),
    };
  }

  document() {
    const root = this.node();
    const lastWriter = this.stamp().slice(0, 4);
    return { root, lastWriter };
  }

  node(): unknown {
    const parts = this.byte();
    if (parts >= 64) return { registers: [[this.stamp(parts - 64), this.value()]] };
    const part = <Content>(flag: number, read: () => Content) => (parts & flag ? this.list(read) : undefined);
    return {
      registers: part(1, () => [this.stamp(), this.value()]),
      presence: part(2, () => this.stamp()),
      children: part(4, () => [this.string(), this.node()]),
      counterPresence: part(8, () => this.stamp()),
      bases: part(16, () => [this.stamp(), this.value()]),
      cells: part(32, () => this.cell()),
    };
  }

  cell(): unknown {
    const origin = this.string();
    if (origin !== '') return [origin, this.varint(), ...this.totals(), ...this.totals()];
    const counts = () => this.list(() => [this.value(), this.value(), this.value()]);
    const voids = [counts(), counts(), this.list(() => [this.stamp(), ...this.totals()])];
    return [this.string(), this.varint(), ...this.totals(), ...this.totals(), ...voids];
  }

  stamp(reference = this.varint()): Stamp {
    const known = this.#stamps.at(-reference);
    if (reference > 0 && known) return known;
    const flags = this.byte();
    const authorship = flags & 128 ? this.byte() : 0;
    const client = authorship & 2 ? this.string() : undefined;
    const before = this.#before;
    const inLog = (flags & 2) !== 0;
    const different = (from: number, lower: number) => from + (flags & lower ? -1 : 1) * this.varint();
    if (inLog) {
      if (!(flags & 8)) before.log = this.string();
      before.position = different(before.position, 16);
    }
    if (!(flags & 4)) before.origin = this.string();
    before.number = different(before.number, 32);
    if (!(flags & 1)) before.time = different(before.time, 64);
    const stamp: Stamp = [
      inLog ? before.log : undefined,
      inLog ? before.position : 0,
      before.origin,
      before.number,
      flags & 1 ? 0 : before.time,
      (flags & 1) !== 0,
      (authorship & 1) !== 0,
      client,
    ];
    this.#stamps.push(stamp);
    return stamp;
  }
}

/** Log, position, origin, number, time, whether it is default data, whether it was written earlier, and its client. */
export type Stamp = readonly [string | undefined, number, string, number, number, boolean, boolean, string | undefined];
