/** Adds the field by which devices reserve numbers, if a sequence has `reserve`. */
import type { Definitions } from '../../definitions/definitions.ts';
import { reserveNumbers } from '../../resolvers/reserve-numbers.ts';
import type { Builder } from '../builder/builder.ts';

export function addReserve(builder: Builder, { collections }: Definitions): void {
  const sequences = collections.flatMap((definition) => definition.sequences ?? []);
  if (sequences.every(({ reserve }) => reserve === undefined)) return;
  builder.mutationFields((t) => ({
    _reserveNumbers: t.intList({
      description:
        'For `tideline/client`: fills the block of numbers that a device holds, and returns the unused ones.',
      args: {
        sequence: t.arg.string({
          required: true,
          description: 'The collection, a space, and the keypath of the field.',
        }),
        holder: t.arg.string({ required: true, description: 'The name of the device.' }),
      },
      resolve: reserveNumbers,
    }),
  }));
}
