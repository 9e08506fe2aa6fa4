/** Documents that have the same values in a unique key. */
import { Anchor, Group, Text } from '@mantine/core';
import { Section } from '../components/page.tsx';
import type { Duplicate } from '../data/collections.ts';
import { DataLink, documentUrl } from '../document/references/links.tsx';
import classes from './conflicts.module.css';

export function DuplicateList({ duplicates }: { readonly duplicates: readonly Duplicate[] }) {
  return (
    <Section
      title="Duplicates"
      description="These values must be unique. Change or remove all documents but one."
      flush
    >
      {duplicates.map(({ collection, fields, ids }) => (
        <Group key={JSON.stringify([collection, fields, ids])} gap="xs" className={classes.document}>
          <Text size="sm">
            Same {fields.join(' and ')} in {collection}:
          </Text>
          {ids.map((id) => (
            <Anchor key={id} component={DataLink} href={documentUrl(collection, id)} className={classes.id}>
              {id}
            </Anchor>
          ))}
        </Group>
      ))}
    </Section>
  );
}
