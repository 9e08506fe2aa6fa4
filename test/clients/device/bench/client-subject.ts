/** `tideline/client` in the pages of the bench `device`. */
import { type Card, listLength } from '../../../../bench/device/lists.ts';
import type { Subject, Visit } from '../../../../bench/device/page.ts';
import type { Result } from '../../../../clients/client/api/types.ts';
import { createClient, type DeviceStorage } from '../../../../clients/client/client.ts';

type Issues = { readonly issues: { readonly nodes: readonly Card[]; readonly totalCount: number } };

function dataOf<Data>({ data, errors, extensions }: Result<Data>): Data {
  if (data && !errors && extensions.source === 'device') return data;
  throw new Error(`the device did not answer: ${JSON.stringify({ errors, extensions })}`);
}

export function openClient({ url, token }: Visit, storage: DeviceStorage): Subject {
  const client = createClient({
    url: `${url}/graphql`,
    accessToken: () => token,
    storage,
    sync: [{ collection: 'issues' }],
    waitFor: 'device',
  });
  return {
    loaded: () => client.synced(),
    count: async () => dataOf(await client.execute<Issues>('{ issues { totalCount } }')).issues.totalCount,
    watch({ equal, order }, show) {
      const where = equal.map(([field, value]) => `${field}: { eq: "${value}" }`);
      const query = `{ issues(where: { ${where} }, orderBy: [{ ${order}: ASC }], first: ${listLength}) {
        nodes { _id title status assignee } } }`;
      client.watch<Issues>(query, {}, (result) => show(dataOf(result).issues.nodes));
    },
    async update(id, edit) {
      const mutation = `mutation ($id: ID!, $title: String, $status: String) {
        updateIssue(id: $id, set: { title: $title, status: $status }) { issue { _id } } }`;
      dataOf(await client.execute(mutation, { id, ...edit }));
    },
    // `synced` would add a request of its own to the measured bytes.
    confirmed: () =>
      new Promise<void>((resolve) => {
        const check = () => {
          if (client.status.get().waiting > 0) return;
          stop();
          resolve();
        };
        const stop = client.status.subscribe(check);
        check();
      }),
  };
}
