/** The state of an open document: the user's edit, the changes of others, and the save that is under way. */
import { useMemo, useState } from 'react';
import { newKey } from '../../../clients/connection/random.ts';
import type { Json } from '../../../definitions/shown-types.ts';
import { formatKeypath, type Path } from '../../../replica/values/keypath.ts';
import { useApi } from '../api/api.tsx';
import { asError } from '../api/errors.ts';
import { useLive } from '../api/hooks.ts';
import { changesOf } from './edits/changes.ts';
import { type Edit, editOf, rebased, settled, withDraft, withInput } from './edits/edit.ts';
import { parseJson } from './edits/editable.ts';
import { isInField, type Problem } from './edits/field-errors.ts';
import type { Field } from './edits/fields.ts';
import { isMap, type JsonMap, unfinishedIn } from './edits/json.ts';
import { liveDocument, nothingYet, type Snapshot, snapshotOf } from './operations.ts';
import { type Save, send } from './save.ts';

export interface EditingOptions {
  readonly collection: string;
  /** Undefined for a new document. */
  readonly id: string | undefined;
  readonly root: Field;
  /** The first draft of a new document. */
  readonly start: JsonMap;
  onSaved(id: string): void;
}

export type Editing = ReturnType<typeof useEditing>;

export const textOf = (json: Json): string => JSON.stringify(json, undefined, 2);

export function useEditing({ collection, id, root, start, onSaved }: EditingOptions) {
  const api = useApi();
  const [edit, setEdit] = useState<Edit<Snapshot>>({ ...editOf(nothingYet), draft: start });
  /** What the user has typed into the JSON view, and why it is no document. */
  const [typed, setTyped] = useState<{ readonly text: string; readonly fault?: string }>();
  const [pending, setPending] = useState<Save & { readonly isSending: boolean }>();
  const [problems, setProblems] = useState<readonly Problem[]>([]);

  // Each save starts the subscription anew, at the save's token, so that no older state follows its answer.
  const [token, setToken] = useState<string>();
  const extensions = token === undefined ? undefined : { causality: { token } };
  const live = useLive(liveDocument, { collection, id: id ?? '' }, { skip: id === undefined, extensions });
  const event = live.data?.live;
  const latest = useMemo(() => event?.document && snapshotOf(event.document, event.token, root), [event, root]);
  const isGone = latest === null;

  // An event waits while it may show the user's own save, or would rewrite the user's text.
  const unmerged = latest && latest !== edit.base ? latest : undefined;
  if (unmerged && pending === undefined && typed === undefined) setEdit(rebased(edit, unmerged, root));

  const changes = useMemo(() => changesOf(edit.base, edit.draft, root), [edit, root]);

  /** Shows what is not a value yet. */
  function isFinished(): boolean {
    const message = 'is not a value yet: correct it, or clear it';
    const faults = unfinishedIn(edit.draft).map((path) => ({ keypaths: [formatKeypath(path)], message }));
    if (faults.length > 0) setProblems(faults);
    return faults.length === 0 && typed?.fault === undefined;
  }

  function nextSave(): Save | undefined {
    const merged = unmerged ? rebased(edit, unmerged, root) : edit;
    if (unmerged) setTyped(undefined);
    setEdit(merged);
    const { base, draft, clashes } = merged;
    const isCreation = id === undefined || isGone;
    const changes = isCreation ? [] : changesOf(base, draft, root);
    if (!isCreation && (clashes.length > 0 || changes.length === 0)) return undefined;
    return { collection, id: isCreation ? undefined : id, base, draft, changes, key: newKey(), isInDoubt: false };
  }

  async function save(): Promise<void> {
    if (pending?.isSending || !isFinished()) return;
    const sent = pending ?? nextSave();
    if (sent === undefined) return;
    setPending({ ...sent, isSending: true });
    const outcome = await send(api, sent, root);
    setPending(outcome.kind === 'unknown' ? { ...sent, isInDoubt: true, isSending: false } : undefined);
    setProblems(outcome.kind === 'refused' ? outcome.problems : []);
    if (outcome.kind !== 'saved') return;
    const saved = snapshotOf(outcome.document, outcome.token, root);
    // What the user has typed since stays unsaved.
    setEdit(({ draft }) => rebased({ base: { ...sent.base, value: sent.draft }, draft, clashes: [] }, saved, root));
    setTyped(undefined);
    setToken(outcome.token);
    onSaved(outcome.document._id);
  }

  return {
    edit,
    changes,
    problems,
    typed,
    /** The newest state, while the JSON view keeps it out. */
    unmerged: pending === undefined ? unmerged : undefined,
    error: live.error,
    reload: live.reload,
    isLoaded: id === undefined || edit.base !== nothingYet,
    isGone,
    wasSaved: token !== undefined,
    isSending: pending?.isSending === true,
    isInDoubt: pending?.isInDoubt === true,
    isDirty: changes.length > 0 || typed?.fault !== undefined || pending !== undefined,
    isFinished,
    save,
    write(path: Path, value: Json | undefined): void {
      setEdit((former) => withInput(former, path, value, root));
      const isThere = (keypath: string) => isRelated(keypath, formatKeypath(path));
      setProblems((former) => former.filter(({ keypaths }) => !keypaths.some(isThere)));
    },
    type(text: string): void {
      const read = documentIn(text, root);
      if (typeof read !== 'string') setEdit((former) => withDraft(former, read));
      const isUntouched = text === textOf(edit.base.value);
      setTyped(isUntouched ? undefined : { text, ...(typeof read === 'string' && { fault: read }) });
    },
    /** Lets the changes of others into the JSON view. */
    merge: () => setTyped(undefined),
    settle(path: Path, keep: 'mine' | 'theirs'): void {
      setEdit((former) => settled(former, path, keep));
      if (keep === 'theirs') setTyped(undefined);
    },
    discard(): void {
      setEdit(({ base }) => editOf(base));
      setTyped(undefined);
      setPending(undefined);
      setProblems([]);
    },
  };
}

const isRelated = (one: string, other: string): boolean => isInField(one, other) || isInField(other, one);

/** @returns the document, or why the text is none */
function documentIn(text: string, root: Field): JsonMap | string {
  try {
    const json = parseJson(text, root);
    return isMap(json) ? json : 'A document is an object: put its fields between { and }.';
  } catch (error) {
    return `This is not JSON yet: ${asError(error).message}`;
  }
}
