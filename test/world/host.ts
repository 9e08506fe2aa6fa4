/** The machine of a server: the clock, disk, files and link to Redis that outlive its processes. */
import type { Store, StoreOptions } from '../../replica/store/store.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { Connection, goodConditions, type Link } from '../simulation/connection.ts';
import { Disk, SimulatedJournal } from '../simulation/disk.ts';
import { MachineClock } from '../simulation/machine.ts';
import { durable, portsOver } from '../simulation/ports.ts';
import { Process } from '../simulation/process.ts';
import type { Random } from '../simulation/random.ts';
import type { Sizes } from '../simulation/sizes.ts';
import { MemoryBlobs } from '../uploads/blobs/memory.ts';
import { presentProgram } from './program.ts';
import type { SiteRedis } from './redis.ts';
import type { Surroundings } from './surroundings.ts';

export interface HostProcess {
  readonly process: Process;
  readonly connection: Connection;
  readonly journal: SimulatedJournal;
  openStore(options: StoreOptions): Promise<Store>;
}

export class Host {
  readonly name: string;
  readonly clock: MachineClock;
  readonly link: Link<SiteRedis>;
  readonly random: Random;
  disk = new Disk();
  /** What the next process learns of its Redis. */
  redisDurability = durable;
  blobs = new MemoryBlobs(() => this.clock.now());
  readonly #world: Surroundings;
  #running: HostProcess | undefined;

  constructor(world: Surroundings, name: string, redis: SiteRedis) {
    this.#world = world;
    this.name = name;
    this.random = world.randomOf(name);
    this.clock = new MachineClock(world.scheduler, 1);
    this.link = { server: redis, isUp: true, conditions: goodConditions() };
  }

  /** Undefined while the host is down. */
  get process(): Process | undefined {
    return this.#running?.process;
  }

  boot(sizes?: Sizes, { openReplica, readableFormats } = presentProgram): HostProcess {
    if (this.#running) throw new Error(`${this.name} runs already`);
    const { scheduler } = this.#world;
    const { name, link, random } = this;
    const process = new Process(name, scheduler, this.clock, () => this.kill(), sizes);
    const connection = new Connection({ scheduler, random, link, process });
    const journal = new SimulatedJournal(this.disk, process, scheduler, random, () => {});
    const openStore = async (options: StoreOptions): Promise<Store> => {
      const ports = portsOver(connection, options.reads ?? readableFormats, this.redisDurability);
      const replica = openReplica({
        name,
        timers: process.timers,
        turns: process.turns,
        random: (bytes) => random.bytes(bytes),
        logger: silentLogger,
        indexes: [],
        recentDocumentBytes: 0,
        ...options,
        ...sizes?.documents,
        timing: { ...sizes?.timing, ...options.timing },
        ...ports,
        journal,
        tables: journal.tables,
      });
      const shared = link.server.portsOver(connection, process);
      return { ...shared, replica, siteHead: ports.log.head, close: () => replica.close() };
    };
    this.#running = { process, connection, journal, openStore };
    return this.#running;
  }

  /** Whatever the disk has not flushed is lost. */
  kill(): void {
    if (!this.#running) return;
    const { process, connection, journal } = this.#running;
    this.#running = undefined;
    process.die();
    connection.close();
    journal.lose();
    this.#world.network.release(process);
    this.#world.stir(this.name, () => 'ends');
  }

  freeze(): void {
    this.process?.freeze();
  }

  resume(): void {
    this.process?.resume();
  }

  /** @param how a silent link is noticed only after a time-out */
  cutFromRedis(how: 'reset' | 'silently' = 'reset'): void {
    this.link.isUp = false;
    if (how === 'reset') this.#running?.connection.drop('the connection was reset');
    else this.#running?.connection.mayFallSilent();
  }

  healRedis(): void {
    this.link.isUp = true;
  }

  /** Kills the process, and gives the host an empty disk. */
  wipe(): void {
    this.kill();
    this.disk = new Disk();
    this.blobs = new MemoryBlobs(() => this.clock.now());
  }
}
