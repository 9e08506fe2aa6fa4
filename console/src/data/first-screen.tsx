/** What a site without documents offers: a file, the sample data, or a collection to write into. */
import { Anchor, Button, Group, Text } from '@mantine/core';
import { Upload } from 'lucide-react';
import { useApi } from '../api/api.tsx';
import { hasSample, isDev } from '../api/served.ts';
import { notify } from '../components/notify.ts';
import { Empty } from '../components/states.tsx';
import type { Definitions } from '../document/definition.ts';
import { DataLink, dataUrl } from '../document/references/links.tsx';
import { ImportZone, offerImport } from '../transfer/imports.tsx';
import classes from './data.module.css';

export function FirstScreen({ definitions, onAdd }: { readonly definitions: Definitions; onAdd(): void }) {
  const api = useApi({ asAdmin: true });
  const fitsSample = hasSample && definitions.get('countries')?.fields.cca3 !== undefined;
  async function loadSample() {
    try {
      const response = await api.fetch('console/assets/countries.json');
      const file = new File([await response.blob()], 'countries.json');
      offerImport({ file, collection: 'countries', typed: { '--id': 'cca3' } });
    } catch (error) {
      notify('The sample data could not be loaded', error);
    }
  }
  const actions = (
    <Group gap="xs" justify="center">
      <ImportZone size="sm" variant="filled">
        Choose a file
      </ImportZone>
      {fitsSample && (
        <Button variant="default" onClick={loadSample}>
          Load the sample data
        </Button>
      )}
      <Button variant="default" onClick={onAdd}>
        New collection
      </Button>
    </Group>
  );
  return (
    <>
      <div className={classes.dropZone}>
        <Empty icon={Upload} title="Drop a CSV, Excel or JSON file here" action={actions}>
          This site has no data yet.{' '}
          {isDev
            ? 'One click then gives your file a typed, live GraphQL API.'
            : 'The console imports your file, and proposes a definition for a typed API.'}
        </Empty>
      </div>
      {definitions.size > 0 && (
        <Group gap="sm" justify="center">
          <Text c="dimmed">Or open an empty collection:</Text>
          {[...definitions.keys()].map((name) => (
            <Anchor key={name} component={DataLink} href={dataUrl(name)}>
              {name}
            </Anchor>
          ))}
        </Group>
      )}
    </>
  );
}
