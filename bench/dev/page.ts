/** A page with the device client, on the recommended settings. Its address names the server. */
import { createClient, indexedDbStorage } from '../../clients/client/client.ts';

const url = String(new URLSearchParams(location.search).get('server'));
const client = createClient({ url, storage: indexedDbStorage(url) });

/** Resolves once a watch shows the note with this field, and keeps it open as a screen does. */
const show = (field: string) =>
  new Promise<void>((resolve) => {
    client.watch(`{ notes { nodes { ${field} } } }`, {}, ({ data }) => {
      if (JSON.stringify(data ?? null).includes(`"${field}"`)) resolve();
    });
  });

Object.assign(window, { show });
