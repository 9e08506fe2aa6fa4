/** A workspace with an issue, its members, and their tabs. */
import { join } from 'node:path';
import { WebSocket } from 'ws';
import * as Y from 'yjs';
import { z } from 'zod';
import { Connection, type ProviderOptions, TidelineProvider, updateIn } from '../../../../clients/yjs/yjs.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { TestServer } from '../../../servers/tideline.ts';
import { root } from '../../../tidy/source-files.ts';
import { World } from '../../../world/world.ts';
import { Device } from '../device.ts';
import { asAdmin, closedSite, upsert } from '../members.ts';
import { countedFetch } from '../page.ts';

/** With the rate limits that a server has by default. */
export const teamSite = {
  ...closedSite,
  COLLECTIONS: join(root, 'test/clients/adapters/together/collections.ts'),
  CLIENT_COST_PER_MINUTE: '',
};

export interface Person {
  readonly name: string;
  readonly device: Device;
  token: string | undefined;
}

interface Rights {
  readonly edits?: boolean;
  readonly tidies?: boolean;
}

const found = z.object({
  documents: z.object({
    nodes: z.array(z.object({ value: z.looseObject({ _id: z.string(), update: z.string().optional() }) })),
  }),
});

let teams = 0;

export class Team implements AsyncDisposable {
  /** The id of the workspace, and of its issue. */
  readonly id = `t${++teams}`;
  readonly room = { collection: 'issues', id: this.id };
  readonly #server: TestServer;
  readonly #servers: readonly TestServer[];
  readonly #opened: AsyncDisposable[] = [];

  private constructor(server: TestServer, others: readonly TestServer[]) {
    this.#server = server;
    this.#servers = [server, ...others];
  }

  static async open(server: TestServer, ...others: readonly TestServer[]): Promise<Team> {
    const team = new Team(server, others);
    await upsert(server, 'workspaces', { _id: team.id });
    await upsert(server, 'issues', { _id: team.id, workspace: team.id });
    return team;
  }

  /** Resolves once all replicas know the member. */
  async add(firstName: string, rights: Rights = {}): Promise<Person> {
    const person = await this.addAt(Device.open(...this.#servers), firstName, rights);
    if (this.#servers.length > 1) await World.present.settled();
    return person;
  }

  /** Needs no world. */
  async addAt(device: Device, firstName: string, rights: Rights = {}): Promise<Person> {
    const name = `${firstName}-${this.id}`;
    const person = { name, device, token: await tokenOf({ sub: name }) };
    await this.allow(person, rights);
    return person;
  }

  allow({ name }: Person, { edits = true, tidies = edits }: Rights = {}): Promise<unknown> {
    return upsert(this.#server, 'memberships', { _id: name, workspace: this.id, userId: name, edits, tidies });
  }

  remove(collection: string, id: string): Promise<unknown> {
    const mutation = 'mutation ($c: String!, $id: ID!) { remove(collection: $c, id: $id) { ids } }';
    return asAdmin(this.#server, mutation, { c: collection, id });
  }

  tab(person: Person): Tab {
    const tab = new Tab(person, this.id);
    this.#opened.push(tab);
    return tab;
  }

  /** The server's documents of a text. */
  async documents(text = this.id, server = this.#server) {
    const query = `query ($text: JSON) {
      documents(collection: "textUpdates", where: { path: "text", eq: $text }) { nodes { value } }
    }`;
    return found.parse(await asAdmin(server, query, { text })).documents.nodes.map(({ value }) => value);
  }

  /** What a client with nothing but the server's documents shows. */
  async text(text = this.id, server = this.#server): Promise<string> {
    const doc = new Y.Doc();
    const updates = (await this.documents(text, server)).flatMap(({ update }) => updateIn(update) ?? []);
    for (const update of updates) Y.applyUpdate(doc, update);
    return doc.getText().toString();
  }

  async [Symbol.asyncDispose]() {
    for (const opened of this.#opened.toReversed()) await opened[Symbol.asyncDispose]();
  }
}

export class Tab implements AsyncDisposable {
  readonly connection: Connection;
  /** The messages of its WebSockets. */
  readonly sent: string[] = [];
  readonly received: string[] = [];
  /** May return a promise, for which an arriving message and all later ones wait. */
  delay: (message: string) => Promise<unknown> | undefined = () => undefined;
  readonly #person: Person;
  readonly #text: string;
  readonly #editors: Editor[] = [];
  #isOpen = true;

  constructor(person: Person, text: string) {
    this.#person = person;
    this.#text = text;
    const { sent, received } = this;
    const delay = (message: string) => this.delay(message);
    class Recorded extends WebSocket {
      #delayed: Promise<unknown> | undefined;

      constructor(...options: ConstructorParameters<typeof WebSocket>) {
        super(...options);
        this.on('message', (message) => received.push(String(message)));
      }

      override emit(event: string, ...parts: unknown[]): boolean {
        const delayed = event === 'message' && (this.#delayed ?? delay(String(parts[0])));
        if (!delayed) return super.emit(event, ...parts);
        this.#delayed = delayed.then(() => super.emit(event, ...parts));
        return true;
      }

      override send(message: string): void {
        sent.push(message);
        super.send(message);
      }
    }
    this.connection = new Connection({
      url: () => person.device.url,
      // A page that was closed never gets on.
      accessToken: () => (this.#isOpen ? person.token : new Promise(() => {})),
      webSocketImpl: Recorded,
      fetch: countedFetch,
    });
  }

  get texts() {
    return { connection: this.connection, collection: 'textUpdates', offline: this.#person.name };
  }

  open(options: Partial<ProviderOptions> = {}, doc = new Y.Doc()): Editor {
    const editor = new Editor(doc, { ...this.texts, text: this.#text, ...options });
    this.#editors.push(editor);
    return editor;
  }

  async load(options: Partial<ProviderOptions> = {}, doc = new Y.Doc()): Promise<Editor> {
    const editor = this.open(options, doc);
    await editor.whenLoaded;
    return editor;
  }

  async [Symbol.asyncDispose]() {
    await Promise.all(this.#editors.map((editor) => editor.destroy()));
    this.#isOpen = false;
    void this.connection.dispose();
  }
}

export class Editor extends TidelineProvider {
  readonly shown = (): string => this.doc.getText().toString();
  readonly waiting = (): number => this.status.get().waiting;
  readonly refused = () => this.status.get().refused;

  type(characters: string, at = this.doc.getText().length): void {
    this.doc.getText().insert(at, characters);
  }

  /** Resolves once the server has taken or refused it. */
  async send(characters: string, at?: number): Promise<void> {
    this.type(characters, at);
    await this.sent();
  }

  sent(): Promise<void> {
    return new Promise((resolve) => {
      const check = () => {
        if (this.waiting() > 0) return;
        unsubscribe();
        resolve();
      };
      const unsubscribe = this.status.subscribe(check);
      check();
    });
  }
}
