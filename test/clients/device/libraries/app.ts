/** What the pages of the three libraries share: the device client, and views whose every commit is recorded. */
import { Component, type ComponentType, createElement, Profiler, type ReactNode, StrictMode, Suspense } from 'react';
import { createRoot } from 'react-dom/client';
import type { OperationClient } from '../../../../clients/client/api/types.ts';
import { createClient, indexedDbStorage } from '../../../../clients/client/client.ts';
import { useSyncStatus } from '../../../../clients/react/react.ts';
import type collections from '../../adapters/collections.ts';

export interface Props {
  /** The note that some views show. Without one, they skip their query. */
  readonly id?: string | undefined;
}

/** The text of each view. */
export type Screen = Readonly<Record<string, string>>;

export type Addition = { readonly project: string; readonly text: string; readonly counted: string };

/** The views fill these in. */
export interface Actions {
  /** Adds a note and counts it in another, in one transaction, with cache code that is no longer needed. */
  add(variables: Addition, basedOn?: string): Promise<unknown>;
  more(): unknown;
  refetch(): unknown;
  /** Counts the notes without a hook. */
  once(): Promise<number | undefined>;
  lazy(): Promise<number | undefined>;
  /** What the library holds, or, if it has no cache, what it answers. */
  cached(): string | Promise<string>;
}

const device = createClient<typeof collections>({
  url: new URLSearchParams(location.search).get('server') ?? '',
  accessToken: () => localStorage.getItem('token') ?? undefined,
  storage: indexedDbStorage('notes'),
  sync: [{ collection: 'notes' }],
  waitFor: 'device',
});

const watches = new Set<unknown>();
const root = createRoot(document.body.appendChild(document.createElement('main')), { onCaughtError() {} });
export const actions: Partial<Actions> = {};

const state = {
  device,
  actions,
  watches,
  commits: [] as Screen[],
  bases: [] as (string | undefined)[],
  /** Results of `execute` wait for this. */
  gate: Promise.resolve(),
  openGate() {},
  screen(): Screen {
    const visible = [...document.querySelectorAll('output')].filter(({ style }) => style.display !== 'none');
    return Object.fromEntries(visible.map(({ id, value }) => [id, value]));
  },
};

export const client: OperationClient = {
  connection: device.connection,
  status: device.status,
  conflicts: device.conflicts,
  synced: () => device.synced(),
  basedOn: () => device.basedOn(),
  close: () => device.close(),
  clear: () => device.clear(),
  onClear: (listener) => device.onClear(listener),
  execute(document, variables, options) {
    const { gate } = state;
    state.bases.push(options?.basedOn);
    return device.execute(document, variables, options).finally(() => gate);
  },
  watch(document, variables, listener, options) {
    const stop = device.watch(document, variables, listener, options);
    watches.add(stop);
    return () => watches.delete(stop) && stop();
  },
};

export const codeOf = (error: unknown): string | undefined =>
  error === undefined ? undefined : (/"code":"(\w+)"/.exec(JSON.stringify(error))?.[1] ?? String(error));

export type Texts = { readonly nodes: readonly { readonly text: string }[] };
export const joined = (list: Texts | undefined) => list?.nodes.map(({ text }) => text).join();

class Boundary extends Component<{ readonly children?: ReactNode }> {
  override state = { error: undefined };
  static getDerivedStateFromError = (error: unknown) => ({ error });
  override render() {
    return codeOf(this.state.error) ?? this.props.children;
  }
}

function Status() {
  const { refused } = useSyncStatus(device);
  return refused.map(({ variables }) => variables.text).join();
}

export function start(own: Readonly<Record<string, ComponentType<Props>>>, provide: (views: ReactNode) => ReactNode) {
  const views = Object.entries({ ...own, refused: Status });
  const onRender = () => state.commits.push(state.screen());
  const app = Object.assign(state, {
    show(names: readonly string[], props: Props) {
      const shown = views
        .filter(([name]) => names.includes(name))
        .map(([id, view]) => {
          const guarded = createElement(Boundary, null, createElement<Props>(view, props));
          return createElement(Suspense, { key: id }, createElement('output', { id }, guarded));
        });
      root.render(createElement(StrictMode, null, provide(createElement(Profiler, { id: 'all', onRender }, shown))));
    },
  });
  return Object.assign(globalThis, { app }).app;
}

export type App = ReturnType<typeof start>;
