/** Plays a story in a world of its own, and records what the app shows at each step. */
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { Bundle } from '../../../world/platform/bundles.ts';
import { Page } from '../../../world/platform/page.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import type { App, Frame, Setup } from './app.ts';
import { cookieOf, idOf, messageOf, openChat, writeAt } from './chat.ts';
import { bobsRank, firstRanks, type Person, pinnedRank, type SignIn, type Step, type Write } from './story.ts';

export interface Program {
  readonly load: Bundle<{ start(setup: Setup): App }>;
  readonly options: unknown;
}

export interface Scene {
  readonly step: Step;
  readonly isOnline: boolean;
  /** The votes by rank that the present user may read: of the server at the last contact, with the user's own writes since. */
  readonly known: ReadonlyMap<number, number>;
  /** The frames of each view before any answer of the server can have come, and from then on. */
  readonly early: ReadonlyMap<string, readonly Frame[]>;
  readonly late: ReadonlyMap<string, readonly Frame[]>;
  /** The error of the step's mutation. */
  readonly refusal: string | undefined;
  readonly logged: readonly string[];
}

const delayMilliseconds = 100;

const faults = { full: 'is full', blocked: 'is blocked', hanging: 'hangs' } as const;

function apply(votesByRank: Map<number, number>, { action, rank }: Write): void {
  if (action === 'remove') votesByRank.delete(rank);
  else if (action !== 'spam') votesByRank.set(rank, (votesByRank.get(rank) ?? -1) + 1);
}

/** @param clientOptions undefined for the plain library */
export async function play(
  story: readonly Step[],
  program: Program,
  clientOptions?: Partial<ClientOptions>,
): Promise<Scene[]> {
  await using world = await World.open();
  const usesCookies = story.some(({ kind }) => kind === 'cookie' || kind === 'mutation');
  const site = await openChat(world, usesCookies);
  await upsert(site.at(0), 'memberships', { chat: 'theirs', user: 'bob' });
  const tokens = { ann: await tokenOf({ sub: 'ann' }), bob: await tokenOf({ sub: 'bob' }), nobody: undefined };
  let person: Person = usesCookies ? 'nobody' : 'ann';
  const device = await world.openDevice({ name: 'ann', token: tokens[person], server: site.at(0) });
  device.line.delay(delayMilliseconds);
  const [first] = story;
  if (first?.kind === 'storage' && first.state !== 'working') device.disk.fail(faults[first.state]);
  // The views rely on the schema's types, so the judge allows no null in a non-null field.
  // A story goes on while a write is under way, unless the server will refuse it.
  const fixed = { strictNonNull: true, waitFor: 'device', ...(usesCookies && { accessToken: undefined }) } as const;
  const tab = clientOptions && device.openTab({ ...clientOptions, ...fixed });
  const page = tab?.page ?? new Page(world, device, 'ann');
  const url = `${device.line.url}/graphql`;
  const token = () => device.token;
  const app = program.load(page.globals).start({ client: tab?.client, url, token, options: program.options });
  await world.settled();

  const truth = new Map(firstRanks.map((rank) => [rank, 0]));
  let known = truth;
  /** The user repeats what has failed offline, so the servers of all runs agree. */
  const failed: Write[] = [];

  async function mutate(write: Write): Promise<string | undefined> {
    const votes = (known.get(write.rank) ?? -1) + 1;
    const context = write.action === 'spam' ? ({ waitFor: 'server' } as const) : {};
    const refusal = await app.mutate({ ...write, id: idOf(write.rank), message: messageOf(write), votes, context });
    apply(truth, write);
    if (refusal === 'OFFLINE') failed.push(write);
    else if (known !== truth) apply(known, write);
    return refusal;
  }

  async function signIn(step: SignIn): Promise<void> {
    person = step.person;
    if (step.kind === 'token') device.token = tokens[person];
    else if (step.kind === 'mutation') await app.signIn(person);
    else device.cookie = cookieOf(person);
    if (step.kind === 'cookie') await tab?.client.checkUser();
    app.refetchAll();
  }

  async function take(step: Step): Promise<string | undefined> {
    switch (step.kind) {
      case 'own':
        return await mutate(step);
      case 'other':
        apply(truth, step);
        await writeAt(site, step);
        break;
      case 'mount':
        app.mount({ name: step.view, policy: step.policy, visit: world.now, id: idOf(pinnedRank) });
        break;
      case 'unmount':
        app.unmount(step.view);
        break;
      case 'token':
      case 'cookie':
      case 'mutation':
        await signIn(step);
        break;
      case 'storage':
        if (step.state === 'working') device.disk.heal();
        else if (step !== first) device.disk.fail(faults[step.state]);
        break;
      case 'cut':
        known = new Map(truth);
        device.goOffline();
        break;
      case 'heal':
        for (const write of failed.splice(0)) await writeAt(site, write);
        known = truth;
        device.goOnline();
        device.line.delay(delayMilliseconds);
        break;
      default:
        app.act(step.view, step.kind);
    }
    return undefined;
  }

  const scenes: Scene[] = [];
  for (const step of story) {
    const taken = take(step);
    await world.pass(delayMilliseconds - 1);
    const early = app.takeFrames();
    const refusal = await world.within(60_000, taken);
    await world.settled();
    const late = app.takeFrames();
    const logged = world.errors.splice(0);
    scenes.push({
      step,
      isOnline: known === truth,
      known: new Map({ ann: known, bob: [[bobsRank, 0] as const], nobody: [] }[person]),
      early,
      late,
      refusal,
      logged,
    });
  }
  return scenes;
}
