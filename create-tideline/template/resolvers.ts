/** Fields that the server and the browser both compute. The page imports this file, so it must have no secrets. */
import type { OperationContext } from 'tideline';

export const resolvers = {
  Note: {
    isMine: (note: { author: string | null }, _: unknown, { principal }: Pick<OperationContext, 'principal'>) =>
      note.author === (principal.subject ?? null),
  },
};
