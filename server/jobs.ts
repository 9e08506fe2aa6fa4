/** Wires the work that a server does outside of requests. */

import type { LateRemovals } from '../replica/migration/late-removals.ts';
import type { ApiParts } from './api.ts';
import { ErasureUpkeep } from './erasure/upkeep.ts';
import { Expiry } from './jobs/expiry.ts';
import { Jobs } from './jobs/jobs.ts';
import type { Work } from './jobs/lease.ts';
import { completeMoves } from './jobs/move-completion.ts';
import { followPendingRemovals } from './jobs/pending-removals.ts';
import { startCompletingRemovals } from './jobs/removal-completion.ts';
import { Schedule } from './jobs/schedule.ts';
import { JobAccess } from './jobs/tools.ts';
import { type Endpoints, Sinks } from './sinks/sinks.ts';

export type JobParts = Omit<ApiParts, 'sinks' | 'schedules' | 'presence' | 'dismissals' | 'sites' | 'cutOff'>;

export function openJobs(parts: JobParts, endpoints: Endpoints, lateRemovals: LateRemovals | undefined) {
  const { store, system, schema, definitions, attachments, rightsOf, audit, configuration } = parts;
  const { replica, leases } = store;
  const { elapsed, logger, random, jobTimers: timers = system.timers } = system;
  const isAble = () => {
    const { connected, problem } = replica.status;
    return connected && problem === undefined;
  };
  const jobs = new Jobs({ leases, token: Buffer.from(random(16)).toString('hex'), isAble, timers, logger });
  const base = { replica, definitions, logger, rightsOf };
  const { turns } = replica;
  const access = new JobAccess({ ...base, schema, attachments, turns, isSchemaPublic: false, warns: false }, audit);
  const ofSinks = { ...base, rightsOf: parts.siteRights.ofEvents };
  const sinks = new Sinks({ ...ofSinks, timers, random, jobs, access, endpoints, spans: parts.tracing?.sinks });
  const timed = { ...base, timers, elapsed, access };
  const schedules = (definitions.schedules ?? []).map((definition) => new Schedule(definition, timed));
  const expiry = new Expiry(timed);
  const erasures = new ErasureUpkeep({ ...base, timers: system.timers, access, attachments, jobs, configuration });
  return {
    access,
    sinks,
    erasures,
    schedules,
    /** Of the jobs that `start` runs. Each either works or rests. */
    count: sinks.jobCount + schedules.length + Number(expiry.hasWork),
    figures: {
      schedules: () => (replica.status.ready ? schedules.map((schedule) => schedule.figures()) : []),
      expiry: () => expiry.figures(),
    },
    /** Call it once the replica is ready. */
    async start(): Promise<void> {
      jobs.runOnFolder((signal) => erasures.run(signal));
      // A restored site first repeats its erasures, or sinks and schedules would pass on what the restore has brought
      // back.
      await erasures.repeated();
      await sinks.start();
      for (const schedule of schedules) jobs.run(`schedule:${schedule.name}`, (signal) => schedule.work(signal));
      if (definitions.history)
        jobs.runHere((signal) => startCompletingRemovals({ ...base, timers: system.timers, access, jobs }, signal));
      if (lateRemovals)
        jobs.runHere((signal) => completeMoves({ ...base, timers: system.timers, access, lateRemovals }, signal));
      followPendingRemovals({ ...base, timers: system.timers, access, jobs });
      if (expiry.hasWork) jobs.run('expiry', (signal) => expiry.work(signal));
    },
    run: (name: string, work: Work) => jobs.run(name, work),
    runHere: jobs.runHere.bind(jobs),
    close: () => jobs.close(),
  };
}
