/** What the first loads of devices cost the server, and their returns while nobody writes. */
import type { DeviceKind } from './device-scopes.ts';
import type { Member } from './member.ts';
import type { Site } from './site.ts';
import type { Team } from './teams.ts';

/** The server's processor time until one device is live, in milliseconds. */
export interface DeviceCosts {
  readonly firstOfTeam: number;
  readonly colleague: number;
  readonly unchangedReturn: number;
}

/** The members of these teams get new devices. A third of the teams warm the server up. */
export async function costsOfDevices(site: Site, teams: readonly Team[], kind: DeviceKind): Promise<DeviceCosts> {
  const members: Member[] = [];
  for (const team of teams) members.push(...(await site.membersOf(team)));
  site.dropDevices(members, kind);
  const early = new Set(teams.slice(0, Math.floor(teams.length / 3)));
  const warming = members.filter(({ team }) => early.has(team));
  const measured = members.filter(({ team }) => !early.has(team));
  const meanOf = async (some: readonly Member[]) => (await site.timeOf(() => site.join(some, kind, 1))) / some.length;
  const isFirst = ({ team }: Member, place: number) => team !== measured[place - 1]?.team;

  await site.join(warming, kind);
  const firstOfTeam = await meanOf(measured.filter(isFirst));
  const colleague = await meanOf(measured.filter((member, place) => !isFirst(member, place)));
  await site.leave(kind);
  await site.join(warming, kind);
  const unchangedReturn = await meanOf(measured);
  await site.leave(kind);
  return { firstOfTeam, colleague, unchangedReturn };
}
