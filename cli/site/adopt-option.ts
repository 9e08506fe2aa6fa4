/** `--adopt`, of the commands that start a server. */
import { Option } from 'commander';

export interface AdoptOptions {
  readonly adopt?: true;
}

export const adoptOption = () =>
  new Option(
    '--adopt',
    'at a spoke: sends the hub the documents that this site had before their collection was shared',
  );

/** The server reads only its variables. */
export function applyAdopt({ adopt }: AdoptOptions): void {
  if (adopt) process.env.HUB_ADOPT = 'true';
}
