/** `tideline serve`. */
import { Command } from 'commander';

export const command = new Command('serve')
  .description('Starts a server for the folder in which it is started. Settings are environment variables.')
  .action(async () => {
    // In development mode graphql-js checks each value for a second copy of its module.
    process.env.NODE_ENV ??= 'production';
    await import('../../server/main.ts');
  });
