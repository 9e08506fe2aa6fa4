import { join } from 'node:path';

export default {
  // The app imports the repository's source.
  turbopack: { root: join(import.meta.dirname, '../../../..') },
  agentRules: false,
  experimental: { agentUpgrade: false },
};
