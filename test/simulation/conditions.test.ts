/** Transactions with conditions. The random schedules have more of them. */
import { describe, expect, it } from 'vitest';
import { type SimulatedReplica, simulate } from './site.ts';
import { CodeTakenError, coding, numbering, problemOfTickets } from './tickets.ts';

function problemAt({ replica }: SimulatedReplica) {
  using view = replica.read();
  return problemOfTickets(view);
}

describe('a conditional transaction', () => {
  it('C1: counts once if two replicas take one value, and the other one is told why', async () => {
    const { a, b, world, settle } = await simulate({ seed: 1 });

    const answers = await world.until(Promise.allSettled([a.send(coding('t1', 'x')), b.send(coding('t2', 'x'))]));
    await settle();

    expect(answers.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(answers.find((one) => one.status === 'rejected')?.reason).toBeInstanceOf(CodeTakenError);
    expect([a, b].map(problemAt)).toEqual([undefined, undefined]);
  });

  it('C9: lets two replicas take turns at one sequence', async () => {
    const { a, b, world, settle } = await simulate({ seed: 2 });
    await world.until(a.send(numbering('first')));
    const taken = new Map([a, b].map((replica) => [replica, 0]));
    let tickets = 0;
    const writer = async (replica: SimulatedReplica) => {
      while (tickets < 400) {
        await replica.send(numbering(`t${tickets++}`));
        taken.set(replica, (taken.get(replica) ?? 0) + 1);
      }
    };

    await world.until(Promise.all(Array.from({ length: 20 }, (_, index) => writer(index % 2 ? a : b))));
    await settle();

    expect([a, b].map(problemAt)).toEqual([undefined, undefined]);
    expect(Math.min(...taken.values())).toBeGreaterThan(80);
  });
});
