/** A team app whose members send writes that they made earlier. */
import {
  anyone,
  attachment,
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  id,
  map,
  not,
  now,
  reference,
  type SinkEvent,
  sequence,
  setOf,
  signedIn,
  sink,
  string,
} from '../../../definitions/language.ts';
import type { System } from '../../../server/system.ts';
import { admin, user } from '../../server/sinks/site.ts';
import { openPeer, openSite, type Site } from '../../server/sinks/world-site.ts';
import type { Environment } from '../../servers/tideline.ts';
import { beginningMilliseconds } from '../../simulation/machine.ts';

const all = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });
const me = { eq: claim('sub') };
const inMyTeam = { team: { is: { seats: { some: { user: me } } } } };
const ofMembers = all(signedIn(inMyTeam));

const collections = {
  teams: collection('Team', { name: string() }, { access: { read: signedIn } }),
  seats: collection('Seat', { team: reference('teams', { reverse: 'seats' }), user: string() }),
  tasks: collection(
    'Task',
    {
      team: reference('teams'),
      number: sequence({ per: 'team' }),
      title: string({ required: true }),
      text: string(),
      state: string(),
      code: string({ unique: true }),
      secret: string({ read: signedIn({ createdBy: me }) }),
      parent: reference('tasks', { mustExist: true, onRemove: 'clear' }),
      labels: setOf(string()),
      votes: counter(),
      place: map({ city: string(), street: string(), movedAt: dateTime({ onWrite: now }) }),
      file: attachment(),
      createdBy: id({ onCreate: claim('sub') }),
      updatedBy: id({ onWrite: claim('sub') }),
      updatedAt: dateTime({ onWrite: now }),
    },
    {
      strict: true,
      access: ofMembers,
      beforeCommit: ({ after }) =>
        after?.state === 'done' && after.text === 'open' ? { code: 'UNFINISHED', message: 'it is open' } : undefined,
    },
  ),
  comments: collection(
    'Comment',
    {
      task: reference('tasks', { onRemove: 'removeDependents' }),
      answers: reference('comments', { onRemove: 'removeDependents' }),
      text: string(),
      flag: string({ read: signedIn({ text: me }) }),
    },
    { access: all(signedIn({ task: { is: inMyTeam } })) },
  ),
  reminders: collection(
    'Reminder',
    { task: reference('tasks', { onRemove: 'removeDependents' }), user: string() },
    { access: all(signedIn({ user: me })) },
  ),
  notes: collection(
    'Note',
    { title: string(), text: string(), until: dateTime({ expires: true }) },
    { access: all(anyone) },
  ),
  forms: collection('Form', { title: string({ required: true }), text: string() }, { access: all(signedIn) }),
  posts: collection(
    'Post',
    { stage: string(), review: string(), text: string() },
    { access: { read: signedIn, update: signedIn(not({ stage: { eq: 'public' }, review: { eq: 'failed' } })) } },
  ),
  polls: collection(
    'Poll',
    { title: string(), answer: string() },
    { access: { read: signedIn, update: signedIn(true, { only: { set: ['answer'] } }) } },
  ),
  folders: collection(
    'Folder',
    { parent: reference('folders'), owner: string() },
    { access: { read: signedIn, update: signedIn({ parent: { is: { owner: me } } }) } },
  ),
};

const definitionsWith = (events: SinkEvent[] | undefined) =>
  defineCollections(collections, {
    api: { generic: true },
    ...(events && { sinks: { log: sink({ collections: ['tasks'], handle: (event) => void events.push(event) }) } }),
    extend(builder, { transaction }) {
      builder.mutationField('rename', (t) =>
        t.string({
          args: { to: t.arg.string({ required: true }) },
          resolve: (_, { to }, context) =>
            transaction(context, ({ update }) => update('tasks', 't', { set: { title: to } })).title ?? '',
        }),
      );
    },
  });

export interface Causality {
  readonly token?: string;
  readonly basedOn?: unknown;
  readonly after?: unknown;
  readonly collections?: unknown;
  readonly lastContact?: unknown;
  readonly shown?: unknown;
  readonly online?: unknown;
  readonly seen?: unknown;
  readonly writtenAt?: unknown;
  readonly client?: unknown;
}

/** Before any test ran. */
export const longAgo = beginningMilliseconds - 3_600_000;

export const upsert = (collection: string, fields: string): string =>
  `upsert(collection: "${collection}", document: { ${fields} }) { __typename }`;
export const edit = (changes: string): string => `updateTask(id: "t", ${changes}) { __typename }`;
export const remove = (collection: string, id: string): string =>
  `remove(collection: "${collection}", id: "${id}") { ids }`;

export function personAt(url: string, headers: Environment) {
  async function post(path: string, body: object, more: Environment = {}) {
    const all = { 'content-type': 'application/json', ...headers, ...more };
    const response = await fetch(`${url}/${path}`, { method: 'POST', headers: all, body: JSON.stringify(body) });
    const json = JSON.parse(await response.text());
    const outcome: string = json.errors?.[0].extensions.code ?? 'ok';
    return { ...json, outcome, token: response.headers.get('causality-token') ?? '' };
  }
  const send = (fields: string, causality?: Causality, more?: Environment) =>
    post('graphql', { query: `mutation { ${fields} }`, extensions: { causality } }, more);
  return {
    headers,
    post,
    send,
    /** @returns its token @throws {Error} the write is refused */
    async write(fields: string, causality?: Causality): Promise<string> {
      const { errors, token } = await send(fields, causality);
      if (errors) throw new Error(JSON.stringify(errors));
      return token;
    },
    /** A document's fields, and in `conflicts` the values of each conflict, the shown one first. */
    async read(collection = 'tasks', id = 't', token?: string) {
      const selection = 'value conflicts { path shown { value } retained { value } }';
      const query = `{ document(collection: "${collection}", id: "${id}") { ${selection} } }`;
      const { data, errors } = await post('graphql', { query, extensions: { causality: { token } } });
      if (!data) throw new Error(JSON.stringify(errors));
      const { document } = data;
      if (document === null) return undefined;
      const conflicts: Record<string, unknown[]> = {};
      for (const { path, shown, retained } of document.conflicts)
        conflicts[path] = [shown, ...retained].map(({ value }) => value);
      return { ...document.value, conflicts };
    },
    /** The ids that `hasConflicts` finds. */
    async unsettled(collection: string): Promise<readonly string[]> {
      const query = `{ documents(collection: "${collection}", where: { hasConflicts: true }) { nodes { _id } } }`;
      return (await post('graphql', { query })).data.documents.nodes.map(({ _id }: { _id: string }) => _id);
    },
  };
}

export interface AppOptions {
  readonly variables?: Environment;
  readonly system?: Partial<System>;
  /** Takes the events of a sink for tasks. */
  readonly events?: SinkEvent[];
}

async function withPeople({ url, site, server }: Site) {
  const as = async (name: string) => personAt(url, await user(name));
  const [ann, bob, eve] = await Promise.all([as('ann'), as('bob'), as('eve')]);
  return { url, site, server, ann, bob, eve, admin: personAt(url, admin), anonymous: personAt(url, {}) };
}

/** The first replica of a site in the present world. */
export const openReplica = async ({ variables, system, events }: AppOptions = {}) =>
  withPeople(await openSite(definitionsWith(events), variables, system));

/**
 * Ann and Bob are in the team `red`, Bob and Eve in `blue`. Bob has created the task `t` in `red`.
 * `offline` is the causality of a write that Ann made long ago, when she had seen that task.
 */
export async function openApp(options?: AppOptions) {
  const replica = await openReplica(options);
  const seats = ['red ann', 'red bob', 'blue bob', 'blue eve'].map((seat) => seat.split(' '));
  await replica.admin.write(`upsertTeams(documents: [{ _id: "red" }, { _id: "blue" }]) { __typename }
    upsertSeats(documents: [${seats.map(([team, user]) => `{ team: "${team}", user: "${user}" }`)}]) { __typename }`);
  const basedOn = await replica.bob.write(
    'upsertTask(task: { _id: "t", team: "red", title: "first", text: "first", labels: ["a", "b"] }) { __typename }',
  );
  return { ...replica, basedOn, offline: { basedOn, writtenAt: longAgo } };
}

export async function openTwo() {
  const a = await openApp();
  return { a, b: await withPeople(await openPeer(a)) };
}
