import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LeastRate } from '../../../server/traffic/least-rate.ts';

it('cuts off exactly the exchanges that have not ended, in whichever order and however often the others end', () =>
  fc.assert(
    fc.property(fc.array(fc.nat(5), { maxLength: 8 }), async (ended) => {
      const leastRate = new LeastRate(
        () => 0,
        () => {},
      );
      const exchanges = Array.from({ length: 6 }, () => {
        const request = new IncomingMessage(new Socket());
        return leastRate.begin(request, new ServerResponse(request));
      });

      for (const exchange of ended.flatMap((index) => exchanges[index] ?? [])) leastRate.end(exchange);
      await leastRate.close(0);

      expect(exchanges.map(({ response }) => response.destroyed)).toEqual(
        exchanges.map((_, at) => !ended.includes(at)),
      );
    }),
  ));
