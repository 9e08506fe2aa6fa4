/**
 * Two versions in one site: replicas change between them at random, and in the end all change to the new
 * one. P83 and P84.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { logLimits } from '../../common/limits/log.ts';
import { formerReads, newReads } from '../replica/former-version.ts';
import type { Random } from '../simulation/random.ts';
import type { Site } from './site.ts';

/**
 * The time within which the format must be raised: replicas wait for peers that they have heard, and some
 * seconds come on top.
 */
const patienceMilliseconds = (2 * logLimits.formatHeartbeats + 30) * logLimits.heartbeatMilliseconds;

export class Rollout {
  readonly #site: Site;
  readonly #random: Random;
  readonly #report: (line: string) => void;
  #isComplete = false;

  constructor(site: Site, random: Random, report: (line: string) => void) {
    this.#site = site;
    this.#random = random;
    this.#report = report;
  }

  /**
   * Runs between two faults.
   * @param isDue whether all replicas change to the new version now
   * @returns the problems found
   */
  async step(isDue: boolean): Promise<readonly string[]> {
    if (this.#isComplete) return [];
    const { format } = await this.#site.stored();
    if (format !== '1') return [`the site is written in format ${format} while a replica does not read it`];
    const { replicas } = this.#site;
    // The first replica keeps the former version until all change.
    for (const replica of replicas.slice(1)) replica.reads = this.#random.chance(0.5) ? newReads : formerReads;
    if (!isDue) return [];
    this.#report('all replicas come to the version with another format, one by one');
    for (const replica of replicas) {
      replica.reads = newReads;
      await replica.stop();
      await replica.start();
    }
    this.#isComplete = true;
    return [];
  }

  /** @returns the problems found at the end */
  async end(): Promise<readonly string[]> {
    if (!this.#isComplete) return ['the replicas never came to the new version'];
    for (let waited = 0; waited < patienceMilliseconds; waited += 500) {
      if ((await this.#site.stored()).format === '2') {
        this.#report('the site is written in format 2');
        return [];
      }
      await sleep(500);
    }
    return ['the site is not written in the format that all read'];
  }
}
