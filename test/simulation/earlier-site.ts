/** A simulated site with one issue, and clients whose writes were made earlier. */
import { expect } from 'vitest';
import { logLimits } from '../../common/limits/log.ts';
import type { UpdateOperation, WriteStrategy } from '../../replica/crdt/writes.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { EarlierWrite } from '../../replica/transaction.ts';
import { objectFromJson, valueFromJson } from '../../replica/values/json.ts';
import { type Request, type SimulatedReplica, type SiteOptions, simulate } from './site.ts';

const isCounter = ([key]: readonly string[]) => key === 'stock';

export const updating =
  (...operations: readonly UpdateOperation[]): Request =>
  (writer) =>
    writer.update('issues', 'i', operations, isCounter);

export const setting = (keypath: string, value: unknown): Request =>
  updating({ kind: 'set', path: keypath.split('.'), value: valueFromJson(value, 'value'), as: undefined });

export const unsetting = (keypath: string): Request => updating({ kind: 'remove', path: keypath.split('.') });

export const counting = (by: number, key = 'stock'): Request => updating({ kind: 'increment', path: [key], by });

export const merging =
  (fields: object, strategy: WriteStrategy = 'MERGE'): Request =>
  (writer) =>
    writer.upsert('issues', 'i', objectFromJson(fields, 'document'), strategy, isCounter);

export const removing: Request = (writer) => (writer.remove('issues', 'i') ? ['i'] : []);

export const asOfNow =
  (request: Request): Request =>
  (writer) =>
    writer.asOfNow(() => request(writer));

export const [ann, bob] = ['a'.repeat(16), 'b'.repeat(16)];

export interface Made extends Partial<Omit<EarlierWrite, 'basedOn'>> {
  readonly basedOn?: string | undefined;
}

export const earlierOf = ({ basedOn, writtenAt, client, isDefaultClient = false }: Made): EarlierWrite => ({
  basedOn: basedOn === undefined ? undefined : decodeToken(basedOn, 'basedOn'),
  ...{ writtenAt, client, isDefaultClient },
});

/** @param issue the fields with which the issue is created */
export async function siteWith(issue: object, options: Partial<SiteOptions> = {}) {
  const site = await simulate({ seed: 1, ...options });
  const { world, a, pass, settle } = site;
  await pass((logLimits.listeningHeartbeats + 1) * logLimits.heartbeatMilliseconds);
  /** An ordinary write, some time after the last one. */
  const write = async (at: SimulatedReplica, ...requests: readonly Request[]) => {
    await pass(10);
    return await world.until(at.send(...requests));
  };
  await write(a, merging(issue));
  await settle();
  return {
    ...site,
    write,
    /** A client reads, and edits a moment later. */
    async goOffline(client = ann, at = a): Promise<Made & { readonly writtenAt: number }> {
      const basedOn = at.replica.token;
      await pass(10);
      return { basedOn, writtenAt: at.machine.clock.now(), client };
    },
    async arrive(at: SimulatedReplica, made: Made, ...requests: readonly Request[]): Promise<string> {
      await pass(10);
      return await world.until(at.sendEarlier(earlierOf(made), ...requests));
    },
    /** The issue and its retained values, as all replicas have them once they are at rest. */
    async outcome(): Promise<readonly unknown[]> {
      await settle();
      const [first, second] = [a, site.b].map((one) => [one.read('issues', 'i'), one.conflicts('issues', 'i')]);
      expect(second).toEqual(first);
      return first ?? [];
    },
  };
}
