import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { TypeMismatchError } from '../../../common/errors.ts';
import { decodeDocument, encodeDocument } from '../../../replica/codec/document-codec.ts';
import { documentValue } from '../../../replica/crdt/document.ts';
import { reverseDelta, reverted } from '../../../replica/crdt/reverse-delta.ts';
import { scaled } from '../../seed.ts';
import { isCounter, type Request, requests } from './arbitraries.ts';
import { factsOfState } from './facts.ts';
import { nothing, type Pen } from './people.ts';

function write({ draft }: Pen, request: Request): void {
  try {
    if (request.kind === 'remove') draft.remove();
    else if (request.kind === 'update') draft.update(request.operation, isCounter);
    else draft.upsert(request.fields, request.strategy, isCounter);
  } catch (error) {
    if (!(error instanceof TypeMismatchError)) throw error;
  }
}

it.each(Object.entries(requests))(
  'a reverse delta gives back the document before its writes: %s',
  async (_, request) => {
    const step = fc.record({ unseen: fc.nat(3), writes: fc.array(request, { minLength: 1, maxLength: 3 }) });
    let reversals = 0;
    const property = fc.property(fc.array(step, { minLength: 8, maxLength: 16 }), (steps) => {
      const sights = [nothing.by('first', 1, (pen) => pen.upsert({ kept: { as: 'it is' } }))];
      for (const [index, { unseen, writes }] of steps.entries()) {
        const [latest = nothing, seen = nothing] = [sights.at(-1), sights[Math.max(0, index - unseen)]];
        const own = seen.by(`user${index}`, index + 2, (pen) => {
          pen.set('touched', index);
          for (const one of writes) write(pen, one);
        });
        sights.push(latest.and(own));
        const [before, after, operations = []] = [latest.state, sights.at(-1)?.state, own.deeds.at(-1)?.operations];
        const delta = before && reverseDelta(before, operations);
        if (!before || !after || !delta) continue;
        reversals += 1;

        const back = reverted(after, decodeDocument(encodeDocument(delta)), operations);

        expect(delta.root.map?.get('kept')).toBeUndefined();
        expect([factsOfState(back), documentValue(back), back.lastWriter]).toEqual([
          factsOfState(before),
          documentValue(before),
          before.lastWriter,
        ]);
      }
    });
    await fc.assert(property, { numRuns: scaled(150) });
    expect(reversals).toBeGreaterThan(scaled(300));
  },
);
