/** What the apps of all libraries share. It runs in a page of the world, and records each commit. */
import {
  Component,
  type ComponentType,
  createElement,
  Fragment,
  type ReactNode,
  StrictMode,
  Suspense,
  useLayoutEffect,
} from 'react';
import { createRoot } from 'react-dom/client';
import type { OperationClient } from '../../../../clients/client/api/types.ts';
import type { Write } from './story.ts';

export interface Row {
  readonly rank: number;
  readonly votes: number;
  readonly loud?: string | null | undefined;
  /** Non-null in the schema. */
  readonly quote?: string | null | undefined;
}

/** What a view shows. It has no rows while it loads. */
export interface Frame {
  readonly rows?: readonly Row[] | undefined;
  readonly error?: string | undefined;
  /** The library has given the view no data, no error and no sign of loading. A component would throw. */
  readonly isVoid?: boolean | undefined;
  /** The view is suspended or has thrown, and its boundary shows in its place. */
  readonly isFallback?: boolean | undefined;
}

export interface ViewProps {
  readonly name: string;
  readonly policy: string;
  /** Differs for each mount. */
  readonly visit: number;
  /** The global id of the pinned message. */
  readonly id: string;
}

export interface Setup {
  /** Undefined for the plain library, which uses `url` and `token`. */
  readonly client: OperationClient | undefined;
  readonly url: string;
  /** Undefined for a visitor, and for an app with cookies. */
  token(): string | undefined;
  readonly options: unknown;
}

export interface Mutation extends Write {
  readonly id: string;
  /** The input of `createMessage`, for `add`, `shout` and `spam`. */
  readonly message: Readonly<Record<string, unknown>>;
  /** For an optimistic response: the votes after the mutation. */
  readonly votes: number;
  readonly context: { readonly waitFor?: 'server' };
}

interface Library {
  /** Whether the app runs under StrictMode, as it does by default. */
  readonly isStrict?: boolean;
  readonly views: Readonly<Record<string, ComponentType<ViewProps>>>;
  provide(children: ReactNode): ReactNode;
  /** Rejects with the library's error. */
  mutate(mutation: Mutation): Promise<unknown>;
  /** Runs the mutation that sets the cookie. */
  signIn(person: string): Promise<unknown>;
}

interface Shown {
  readonly rows?: readonly Row[] | undefined;
  readonly error?: unknown;
  readonly isVoid?: boolean;
  readonly isFallback?: boolean;
  refetch?(): unknown;
  more?(): unknown;
}

export function headersOf({ token }: Pick<Setup, 'token'>): Record<string, string> {
  const given = token();
  return given === undefined ? {} : { authorization: `Bearer ${given}` };
}

export const signInText = 'mutation AppSignInMutation($person: String!) { signIn(person: $person) }';

const shownByView = new Map<string, Shown>();
const framesByView = new Map<string, Frame[]>();

/** The code of a GraphQL error, or OFFLINE if the server was not reached. */
function codeOf(error: unknown): string | undefined {
  if (!error) return undefined;
  const code = /"code":"(\w+)"/.exec(JSON.stringify(error))?.[1] ?? String(error);
  return /NOT_SYNCED|fetch failed|Failed to fetch|ECONN/.test(code) ? 'OFFLINE' : code;
}

/** Each view ends with this call. */
export function useShown(name: string, shown: Shown): null {
  const rows = shown.rows?.map(({ rank, votes, loud, quote }) => ({ rank, votes, loud, quote }));
  useLayoutEffect(() => {
    shownByView.set(name, shown);
    framesByView
      .get(name)
      ?.push({ rows, error: codeOf(shown.error), isVoid: shown.isVoid, isFallback: shown.isFallback });
  });
  return null;
}

const Blank = ({ name, error }: { readonly name: string; readonly error?: unknown }) =>
  useShown(name, { error, isFallback: true });

class Boundary extends Component<{ readonly name: string; readonly children?: ReactNode }> {
  override state = { error: undefined };
  static getDerivedStateFromError = (error: unknown) => ({ error });
  override render() {
    const { name, children } = this.props;
    const fallback = createElement(Blank, { name, error: this.state.error });
    return this.state.error ? fallback : createElement(Suspense, { fallback }, children);
  }
}

/** The views render no elements, so React needs only this much of a document. */
export function container(): Element {
  Object.assign(globalThis, { HTMLIFrameElement: class {} });
  const ownerDocument = { addEventListener() {} };
  const element: object = { nodeType: 1, tagName: 'MAIN', ownerDocument, addEventListener() {} };
  return element as Element;
}

export function startApp({ views, provide, mutate, signIn, isStrict = true }: Library) {
  const root = createRoot(container(), { onCaughtError() {} });
  const elementsByView = new Map<string, ReactNode>();
  const render = () =>
    root.render(createElement(isStrict ? StrictMode : Fragment, null, provide([...elementsByView.values()])));
  return {
    mount(props: ViewProps): void {
      const { name } = props;
      framesByView.set(name, []);
      elementsByView.set(
        name,
        createElement(Boundary, { key: name, name }, createElement(views[name] ?? Blank, props)),
      );
      render();
    },
    unmount(name: string): void {
      for (const map of [elementsByView, framesByView, shownByView]) map.delete(name);
      render();
    },
    /** The view shows the error of a failed action. */
    act: (name: string, action: 'refetch' | 'more') => void Promise.allSettled([shownByView.get(name)?.[action]?.()]),
    mutate: (mutation: Mutation) => mutate(mutation).then(() => undefined, codeOf),
    signIn,
    refetchAll: () => void Promise.allSettled([...shownByView.values()].map((shown) => shown.refetch?.())),
    /** What each view showed at the last call, and all that it has shown since. */
    takeFrames(): Map<string, readonly Frame[]> {
      const taken = new Map(framesByView);
      for (const [name, frames] of taken) framesByView.set(name, frames.slice(-1));
      return taken;
    },
  };
}

export type App = ReturnType<typeof startApp>;
