/**
 * Brings about the faults of the hotel's site. It never destroys the last copy of an acknowledged write: no replica
 * ends while the site recovers from a loss in Redis, and no disk with a journal is wiped.
 */
import { decodeToken } from '../../../replica/names/causality-token.ts';
import { type Conditions, goodConditions } from '../../simulation/connection.ts';
import type { Span } from '../../simulation/random.ts';
import { emptyRedis, type RedisContents } from '../../simulation/redis.ts';
import type { WorldServer } from '../server.ts';
import type { Site } from '../site.ts';
import type { World } from '../world.ts';
import type { Loss, Outage } from './draw.ts';

const badConditions = {
  slow: { latency: [10, 80], messageDelay: [1, 200] },
  lossy: { lostRequests: 0.1, lostAnswers: 0.3, lateRequests: 0.1 },
  deaf: { lostMessages: 1 },
};

export class Operator {
  readonly #world: World;
  readonly #site: Site;
  /** The replicas that are down, or not ready again. */
  readonly #restarting = new Set<WorldServer>();
  readonly #usual: Conditions;
  #isRecovering = false;

  constructor(world: World, site: Site) {
    this.#world = world;
    this.#site = site;
    const { latency } = goodConditions();
    this.#usual = { ...goodConditions(), latency: world.randomOf('latency').pick<Span>([latency, [2, 12]]) };
    for (const { link } of site.replicas) Object.assign(link.conditions, this.#usual);
  }

  /** @returns once the outage is over; false if it had no effect */
  async disturb({ kind, replica, milliseconds }: Outage): Promise<boolean> {
    const server = this.#site.at(replica);
    if (kind === 'wipe') await this.#nextSnapshot();
    if (kind === 'kill' || kind === 'stop' || kind === 'wipe') return await this.#restart(server, kind, milliseconds);
    if (kind === 'freeze') server.freeze();
    else if (kind === 'cut' || kind === 'silence') server.cutFromRedis(kind === 'cut' ? 'reset' : 'silently');
    else Object.assign(server.link.conditions, badConditions[kind]);
    await this.#world.pass(milliseconds);
    server.resume();
    server.healRedis();
    Object.assign(server.link.conditions, this.#usual);
    return true;
  }

  /** @returns once the site has recovered; false if the step had no effect */
  async lose({ kind, replica, milliseconds }: Loss): Promise<boolean> {
    if (this.#isRecovering || this.#restarting.size > 0) return false;
    this.#isRecovering = true;
    const { redis, replicas } = this.#site;
    const lagging = this.#site.at(replica);
    const { contents } = redis.redis;
    await this.#world.until(() => replicas.some((server) => positionOf(server) >= (contents.head?.position ?? 0)));
    if (kind === 'failover') lagging.cutFromRedis();
    await this.#world.pass(milliseconds);
    this.#setBack(kind === 'flush' ? emptyRedis : contents);
    if (kind === 'failover') await this.#leaveAlone(lagging, milliseconds);
    await this.#world.until(() => replicas.every((server) => this.#isCurrent(server)));
    this.#isRecovering = false;
    return true;
  }

  /** The newest snapshot is then likely to have been written while conditional transactions came. */
  async #nextSnapshot(): Promise<void> {
    const newest = () => this.#site.redis.redis.snapshots.manifest()?.generation.name;
    const [former, end] = [newest(), this.#world.now + 5_000];
    await this.#world.until(() => newest() !== former || this.#world.now > end);
  }

  #setBack(contents: RedisContents): void {
    const { redis } = this.#site;
    this.#world.stir('* redis', () => `goes back to ${contents.head?.position}`);
    redis.stop();
    redis.redis.setBack(contents);
    redis.start();
  }

  /** The lagging replica continues the shortened log, so the site gets two histories. */
  async #leaveAlone(lagging: WorldServer, milliseconds: number): Promise<void> {
    const others = this.#site.replicas.filter((server) => server !== lagging);
    for (const server of others) server.cutFromRedis();
    lagging.healRedis();
    await this.#world.pass(milliseconds + 2_000);
    for (const server of others) server.healRedis();
  }

  #isCurrent({ tideline: { replica } }: WorldServer): boolean {
    const { connected, unsent } = replica.status;
    const { log, position, mark } = decodeToken(replica.token, 'token');
    const head = this.#site.redis.redis.head();
    return connected && unsent === 0 && log === head?.log && position === head.position && head.mark.startsWith(mark);
  }

  async #restart(server: WorldServer, how: 'kill' | 'stop' | 'wipe', milliseconds: number): Promise<boolean> {
    const hasJournal = server.disk.contents.transactions.length > 0;
    if (this.#isRecovering || this.#restarting.has(server) || (how === 'wipe' && hasJournal)) return false;
    this.#restarting.add(server);
    await server[how]();
    await this.#world.pass(milliseconds);
    await server.start();
    this.#restarting.delete(server);
    return true;
  }
}

const positionOf = ({ tideline }: WorldServer): number => decodeToken(tideline.replica.token, 'token').position;
