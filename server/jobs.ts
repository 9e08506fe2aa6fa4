/** Wires the work that a server does outside of requests. */
import type { ApiParts } from './api.ts';
import { Jobs } from './jobs/jobs.ts';
import { JobAccess } from './jobs/tools.ts';

export function openJobs({ store, system, schema, definitions, attachments, rightsOf }: ApiParts) {
  const { replica, leases } = store;
  const { timers, logger, random } = system;
  const isAble = () => {
    const { connected, problem } = replica.status;
    return connected && problem === undefined;
  };
  const jobs = new Jobs({ leases, token: Buffer.from(random(16)).toString('hex'), isAble, timers, logger });
  const { turns } = replica;
  const base = { schema, replica, definitions, attachments, logger, rightsOf, turns };
  const access = new JobAccess({ ...base, isSchemaPublic: false, warns: false });
  return {
    access,
    /** Call it once the replica is ready. */
    start(): void {},
    close: () => jobs.close(),
  };
}
