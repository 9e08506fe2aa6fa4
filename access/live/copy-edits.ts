/** What changes do to the copies of many viewers. Viewers who see the same get the same objects. */
import { showsSame } from '../../replica/crdt/document.ts';
import { compileFilter, type Filter, type Predicate } from '../../replica/query/filters/filter.ts';
import { DocumentList } from '../../replica/query/live/document-list.ts';
import type { RemovalReason } from '../../replica/query/live/removal-reason.ts';
import type { ResultChange } from '../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { compareValues } from '../../replica/values/value.ts';
import { candidatesOfAny } from '../audiences/audience.ts';
import type { Crowd, SeenChange, Viewer } from '../audiences/viewers.ts';
import { readsMasked, unmasked } from '../masked-queries.ts';

/** A document enters a copy, changes in it, or leaves it. */
export interface Edit {
  readonly id: string;
  readonly was: StoredDocument | undefined;
  readonly is: StoredDocument | undefined;
  readonly reason: RemovalReason | undefined;
}

/** A list of edits, by its last. */
export interface Edits {
  readonly edit: Edit;
  readonly earlier: Edits | undefined;
  readonly length: number;
}

/** One pair of versions that viewers see of a change. */
interface Variant extends Edit {
  /** Undefined if the versions make no edit. */
  readonly edit: Edit | undefined;
  readonly after: Map<Edits | undefined, Edits>;
}

/** With more viewers, a change looks up its audience. */
const fewViewers = 16;

export class CopyFilter {
  /** Over whole documents. */
  readonly filter: Filter | undefined;
  readonly #mayMatch: Predicate;
  readonly #isMatch: Predicate;

  constructor({ form: { collection, masks } }: Crowd, filter: Filter | undefined) {
    this.filter = unmasked({ collection, filter }, masks).filter;
    this.#mayMatch = compileFilter(this.filter);
    this.#isMatch = compileFilter(readsMasked(filter, masks) ? filter : undefined);
  }

  /** Appends the edit of a change to the edits of each viewer who sees one. */
  append<Copy extends { edits: Edits | undefined }>(
    change: SeenChange,
    copies: ReadonlyMap<Viewer, Copy>,
    edited: (copy: Copy) => void,
  ): void {
    const [before, after] = [change.showing('before', this.#mayMatch), change.showing('after', this.#mayMatch)];
    const sides = [before, after].filter((side) => side !== undefined);
    const candidates = copies.size > fewViewers ? candidatesOfAny(sides) : undefined;
    const matching = (document: StoredDocument | undefined) =>
      document && this.#isMatch(document) ? document : undefined;
    const { id } = change;
    const variants: Variant[] = [];
    for (const viewer of candidates && candidates.length < copies.size ? new Set(candidates) : copies.keys()) {
      const copy = copies.get(viewer);
      if (copy === undefined) continue;
      const [was, is] = [matching(before?.to(viewer)), matching(after?.to(viewer))];
      if (was === is) continue;
      const reason = is ? undefined : change.reasonFor(viewer);
      let variant = variants.find((one) => one.was === was && one.is === is && one.reason === reason);
      if (variant === undefined) {
        const edit = { id, was, is, reason };
        variant = { ...edit, edit: isChange(edit) ? edit : undefined, after: new Map() };
        variants.push(variant);
      }
      const [{ edit }, earlier] = [variant, copy.edits];
      if (edit === undefined) continue;
      copy.edits = variant.after.get(earlier) ?? { edit, earlier, length: (earlier?.length ?? 0) + 1 };
      variant.after.set(earlier, copy.edits);
      edited(copy);
    }
  }
}

const isChange = ({ was, is }: Edit): boolean => (was && is ? !showsSame(was.state, is.state) : was !== is);

/** The edits of consecutive versions as one change, in the order of `_id`. It has no results and no indexes. */
export function changeOfEdits(versions: Iterable<Edits | undefined>): ResultChange {
  const byId = new Map<string, Edit>();
  for (const last of versions)
    for (let edits = last; edits !== undefined; edits = edits.earlier) {
      const { edit } = edits;
      byId.set(edit.id, { ...edit, was: (byId.get(edit.id) ?? edit).was });
    }
  const all = [...byId.values()].filter(isChange).sort((one, other) => compareValues(one.id, other.id));
  const [none, index] = [DocumentList.of([]), 0];
  return {
    before: none,
    after: none,
    inserted: all.flatMap(({ was, is }) => (is && !was ? { index, document: is } : [])),
    updated: all.flatMap(({ was, is }) => (is && was ? { index, document: is } : [])),
    removed: all.flatMap(({ id, reason }) => (reason ? { index, id, reason } : [])),
    moved: [],
  };
}
