/** What `useTideline` gives at the server: a client that opens nothing, and that hooks can render. */

import { failure } from '../client/api/results.ts';
import type { Client, ClientStatus } from '../client/api/types.ts';
import { ClientFiles } from '../client/files/client-files.ts';
import { BaseConnection } from '../connection/base-connection.ts';
import { badInput, raise } from '../connection/request-error.ts';
import { WritableStore } from '../connection/store.ts';
import { nothingSeen } from '../outbox/outbox-write.ts';

const absence = () => badInput('the device client runs only in the browser: call it in an effect or an event handler');
const refuse = () => raise(absence());
const reject = () => Promise.reject(absence());

export function absentClient(): Client {
  const connection = new BaseConnection({ url: refuse }, { loaded: undefined, load: reject });
  return {
    connection,
    status: new WritableStore<ClientStatus>({
      ...connection.status.get(),
      refused: [],
      unsent: [],
      lost: [],
      storage: 'opening',
      url: '',
    }),
    conflicts: new WritableStore(new Map()),
    files: new ClientFiles(reject, reject),
    basedOn: () => nothingSeen,
    onClear() {},
    async execute() {
      const { errors, extensions } = failure(absence());
      return { errors, extensions };
    },
    watch: refuse,
    sync: refuse,
    synced: reject,
    preload: reject,
    evict: reject,
    inspect: reject,
    checkUser: reject,
    close: reject,
    clear: reject,
  };
}
