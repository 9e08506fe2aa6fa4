/** Many spokes in one process. Each is a replica with its own folder and link, but without GraphQL. */
import { join } from 'node:path';
import { linkLimits } from '../../common/limits/linked-sites.ts';
import { replicaNameAt } from '../../replica/names/spoke-names.ts';
import { random, timers } from '../../replica/store/machine.ts';
import { openStore } from '../../replica/store/store.ts';
import { HubLink } from '../../server/sites/hub-link.ts';
import { parseHubToken } from '../../server/sites/hub-settings.ts';
import { eventually } from '../../test/servers/wait.ts';
import { answerQuestions } from '../site/child.ts';

const [url = '', folder = ''] = process.argv.slice(2);
const logger = { info() {}, warn: console.error, error: console.error };
const observer = { opened() {}, failed() {} };

answerQuestions({
  /** Resolves once the spoke of this token follows the hub. */
  async link(token) {
    const settings = { ...parseHubToken(String(token)), url, proxy: undefined, adopts: false };
    const { name } = settings;
    const { replica } = await openStore({ folder: join(folder, name), name: replicaNameAt(name, 'a') });
    await replica.ready;
    const link = new HubLink({ settings, replica, random, timers, logger, observer, limits: linkLimits });
    void link.work(new AbortController().signal);
    await eventually(`${name} follows the hub`, () => replica.hub.status?.isWhole === true);
  },
});
