/** All that the app says about offline work. A phone keeps what the app's queries read. */
import type { ClientOptions } from 'tideline/client/early';
import type { Collections } from '../data.ts';
import { resolvers } from '../resolvers.ts';

export const offline = {
  autoSync: true,
  resolvers,
  // Always there: all checks, which decide whether a job can be completed, and the bytes of the photos.
  sync: [{ collection: 'checks' }, { collection: 'photos', files: true }],
} satisfies Partial<ClientOptions<Collections>>;

/** What a crew needs in a cellar, even for a job that it has never opened. It also follows new jobs. */
export const fieldWork = `
  query FieldWork {
    parts { nodes { name } }
    jobs {
      nodes {
        lines { nodes { quantity } }
        messages(orderBy: [{ madeAt: DESC }], first: 30) { nodes { author { name } } }
      }
    }
  }
`;
