/** An environment without the adapter, as docs/clients/relay.md sets it up. */
import { stripTypeScriptTypes } from 'node:module';
import { Environment, type EnvironmentConfig, RecordSource, Store } from 'relay-runtime';
import { blockOf } from '../guide/pages.ts';

const code = stripTypeScriptTypes(blockOf('docs/clients/relay.md', 'ts', 'relay-ids').text);
const options = { ...(await import(`data:text/javascript,${encodeURIComponent(code)}`)) };

export const environmentOfGuide = (network: EnvironmentConfig['network']) =>
  new Environment({ ...options, network, store: new Store(new RecordSource(), options) });
