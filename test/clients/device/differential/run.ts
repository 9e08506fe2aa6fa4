/** Plays a story in a world of its own, and records what the app shows at each step. */
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { Bundle } from '../../../world/platform/bundles.ts';
import { Page } from '../../../world/platform/page.ts';
import { World } from '../../../world/world.ts';
import type { App, Frame, Setup } from './app.ts';
import { idOf, messageOf, openChat, writeAt } from './chat.ts';
import { firstRanks, pinnedRank, type Step, type Write } from './story.ts';

export interface Program {
  readonly load: Bundle<{ start(setup: Setup): App }>;
  readonly options: unknown;
}

export interface Scene {
  readonly step: Step;
  readonly isOnline: boolean;
  /** The votes by rank: of the server at the last contact, with the user's own writes since. */
  readonly known: ReadonlyMap<number, number>;
  /** The frames of each view before any answer of the server can have come, and from then on. */
  readonly early: ReadonlyMap<string, readonly Frame[]>;
  readonly late: ReadonlyMap<string, readonly Frame[]>;
  /** The error of the step's mutation. */
  readonly refusal: string | undefined;
  readonly logged: readonly string[];
}

const delayMilliseconds = 100;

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
  const site = await openChat(world);
  const token = await tokenOf({ sub: 'ann' });
  const device = await world.openDevice({ name: 'ann', token, server: site.at(0) });
  device.line.delay(delayMilliseconds);
  const tab = clientOptions && device.openTab(clientOptions);
  const page = tab?.page ?? new Page(world, device, 'ann');
  const url = `${device.line.url}/graphql`;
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
      known: new Map(known),
      early,
      late,
      refusal,
      logged,
    });
  }
  return scenes;
}
