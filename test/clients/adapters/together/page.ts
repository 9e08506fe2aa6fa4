/** A page of an app in real React: it shows its status, who views an issue, a row's conflicts, and a shared text. */
import { createElement, type ReactNode, StrictMode, useEffect, useState } from 'react';
import { flushSync } from 'react-dom';
import { hydrateRoot } from 'react-dom/client';
import { renderToString } from 'react-dom/server';
import * as Y from 'yjs';
import type { Conflict } from '../../../../clients/connection/status.ts';
import { WritableStore } from '../../../../clients/connection/store.ts';
import { useConflicts, usePresence, useSyncStatus } from '../../../../clients/react/react.ts';
import { Connection, TidelineProvider } from '../../../../clients/yjs/yjs.ts';

const server = new URLSearchParams(location.search).get('server') ?? '';
const connection = new Connection({ url: server, accessToken: () => localStorage.getItem('token') ?? undefined });
const conflicts = new WritableStore<ReadonlyMap<string, readonly Conflict[]>>(new Map());
/** What each component has committed, in order. */
const commits = { viewers: [] as string[], conflicts: [] as string[] };
const errors: string[] = [];
let provider: TidelineProvider | undefined;

interface Props {
  readonly id: string;
  readonly name?: string;
}

function useCommit(kind: keyof typeof commits, shown: string): ReactNode {
  useEffect(() => void commits[kind].push(shown));
  return createElement('p', { id: kind }, shown);
}

function Viewers({ id, name }: Props) {
  const { members, error } = usePresence(connection, { collection: 'issues', id }, { name });
  const names = members.map(({ value, isOwn }) => `${value.name}${isOwn ? ' (you)' : ''}`).sort();
  return useCommit('viewers', `${id}: ${error?.code ?? names.join(', ')}`);
}

function Conflicts({ id }: Props) {
  return useCommit('conflicts', useConflicts({ conflicts }, id).length.toString());
}

function Status() {
  return createElement('p', { id: 'status' }, `${useSyncStatus(connection).waiting} waiting`);
}

function Description({ id }: Props) {
  const [shown, setShown] = useState('');
  useEffect(() => {
    const doc = new Y.Doc();
    const room = { collection: 'issues', id };
    provider = new TidelineProvider(doc, { connection, collection: 'textUpdates', text: id, offline: 'app', room });
    doc.getText().observe(() => setShown(doc.getText().toString()));
    return () => doc.destroy();
  }, [id]);
  return createElement('p', { id: 'text' }, shown);
}

const tree = (props: Props) =>
  createElement(
    StrictMode,
    null,
    ...[Status, Viewers, Conflicts, Description].map((part) => createElement(part, props)),
  );

const container = document.body.appendChild(document.createElement('main'));
let root: ReturnType<typeof hydrateRoot> | undefined;

const app = {
  commits,
  errors,
  render(props: Props): void {
    if (root !== undefined) {
      flushSync(() => root?.render(tree(props)));
      return;
    }
    container.innerHTML = renderToString(tree(props));
    root = hydrateRoot(container, tree(props), { onRecoverableError: (error) => errors.push(String(error)) });
  },
  unmount: () => root?.unmount(),
  setConflicts(ids: readonly string[]): void {
    const variant = { value: 1, writtenAt: '', replica: '' };
    flushSync(() => conflicts.set(new Map(ids.map((id) => [id, [{ path: 'title', shown: variant, retained: [] }]]))));
  },
  type(characters: string): void {
    const text = provider?.doc.getText();
    for (const character of characters) text?.insert(text.length, character);
  },
  typeAndLeave(characters: string): void {
    app.type(characters);
    location.reload();
  },
  point: (at: number) => provider?.awareness.setLocalStateField('cursor', at),
  cursors: () => [...(provider?.awareness.getStates().values() ?? [])].flatMap(({ cursor }) => cursor ?? []),
};

export type App = typeof app;
Object.assign(globalThis, { app });
