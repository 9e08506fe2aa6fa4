/** The screens of the app, and the part of its page that is the same for both clients. */

export const workspace = 'harbour';
export const statuses = ['BACKLOG', 'TODO', 'DOING', 'DONE'];
export const shownCounts = { cards: 50, comments: 20, chats: 500, messages: 3 };

export interface Screen {
  readonly kind: 'board' | 'issue' | 'chats';
  /** Of the project, the issue or the workspace. */
  readonly id: string;
  /** The ids of all documents that the screen must show, in their order. */
  readonly ids: string;
}

export interface Login {
  readonly url: string;
  readonly user: string;
  readonly token: string;
}

/** Watches the queries of a screen. @returns a function that ends them */
export type Mount = (screen: Screen, show: (data: unknown) => void) => () => void;

/** The members of a result that lead to documents. Clients differ in the order of their keys. */
const branches = [...statuses, 'issue', 'chats', 'nodes', 'assignedTo', 'comments', 'messages'];

function idsIn(data: unknown): string[] {
  if (Array.isArray(data)) return data.flatMap(idsIn);
  if (typeof data !== 'object' || data === null) return [];
  const below = branches.flatMap((name) => idsIn(Reflect.get(data, name)));
  return '_id' in data ? [String(data._id), ...below] : below;
}

const patienceMilliseconds = 90_000;

export class App {
  readonly #connect: () => Mount;
  #mount: Mount | undefined;
  #leave = () => {};

  constructor(connect: () => Mount) {
    this.#connect = connect;
  }

  /** @returns the milliseconds until the screen is right. Those of the first include the creation of the client. */
  navigate(screen: Screen): Promise<number> {
    const begun = performance.now();
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`${screen.id} does not show`)), patienceMilliseconds);
      this.#leave();
      this.#mount ??= this.#connect();
      this.#leave = this.#mount(screen, (data) => {
        const milliseconds = performance.now() - begun;
        if (idsIn(data).join() !== screen.ids) return;
        clearTimeout(timer);
        resolve(milliseconds);
      });
    });
  }
}

/** Lets the benchmark open this client. */
export function offer(connect: (login: Login) => Mount): void {
  Object.assign(globalThis, { openApp: (login: Login) => new App(() => connect(login)) });
}
