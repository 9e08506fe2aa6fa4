/** The collections with their live counts: a list beside the table, and on a phone a menu above it. */
import { ActionIcon, Button, Group, Modal, NativeSelect, Text, TextInput, Tooltip } from '@mantine/core';
import { Plus, Search } from 'lucide-react';
import { type FormEvent, useState } from 'react';
import { navigate } from 'wouter/use-browser-location';
import { documentLimits } from '../../../common/limits/documents.ts';
import { formatCount } from '../components/formats.ts';
import { DataLink, dataUrl } from '../document/references/links.tsx';
import classes from './data.module.css';

/** Clients may make any number of collections. */
const mostListed = 200;

interface CollectionListProps {
  /** By name. Undefined while it is not known. */
  readonly counts: ReadonlyMap<string, number | undefined>;
  readonly current: string;
  readonly onAdd: () => void;
}

export function CollectionList({ counts, current, onAdd }: CollectionListProps) {
  const [sought, setSought] = useState('');
  const found = [...counts].filter(([name]) => name.toLowerCase().includes(sought.toLowerCase()));
  const listed = found.filter(([name], place) => place < mostListed || name === current);
  const add = (
    <Tooltip label="New collection">
      <ActionIcon variant="subtle" color="gray" aria-label="New collection" onClick={onAdd}>
        <Plus size={16} aria-hidden />
      </ActionIcon>
    </Tooltip>
  );
  return (
    <nav className={classes.collections} aria-label="Collections">
      <Group justify="space-between" gap="xs" wrap="nowrap" className={classes.collectionsHead}>
        <Text size="xs" fw={600} c="dimmed" visibleFrom="sm">
          Collections
        </Text>
        <NativeSelect
          hiddenFrom="sm"
          flex={1}
          size="xs"
          aria-label="Collection"
          value={current}
          data={listed.map(([value, count]) => ({ value, label: `${value} (${formatCount(count ?? 0)})` }))}
          onChange={({ target }) => navigate(dataUrl(target.value))}
        />
        {add}
      </Group>
      {counts.size > 15 && (
        <TextInput
          type="search"
          size="xs"
          mx={8}
          mb={8}
          aria-label="Find a collection"
          placeholder="Find a collection"
          leftSection={<Search size={14} aria-hidden />}
          value={sought}
          onChange={({ target }) => setSought(target.value)}
        />
      )}
      <ul>
        {listed.map(([name, count]) => (
          <li key={name}>
            <DataLink href={dataUrl(name)} title={name} aria-current={name === current ? 'page' : undefined}>
              <span className={classes.words}>{name}</span> <small>{count !== undefined && formatCount(count)}</small>
            </DataLink>
          </li>
        ))}
        {found.length > listed.length && <li data-more>and {formatCount(found.length - listed.length)} more</li>}
      </ul>
    </nav>
  );
}

export function NewCollection({ isOpen, onClose }: { readonly isOpen: boolean; readonly onClose: () => void }) {
  const [name, setName] = useState('');
  const problem = name.trim().startsWith('__') && 'Names that begin with __ are reserved.';
  const go = (event: FormEvent) => {
    event.preventDefault();
    if (problem || name.trim() === '') return;
    onClose();
    setName('');
    navigate(dataUrl(name.trim(), { new: '' }));
  };
  return (
    <Modal opened={isOpen} onClose={onClose} title="New collection" centered>
      <form onSubmit={go}>
        <TextInput
          label="Name"
          description="A collection exists once it has a document. It needs no definition."
          placeholder="notes"
          data-autofocus
          required
          maxLength={documentLimits.collectionCharacters}
          error={problem}
          value={name}
          onChange={({ target }) => setName(target.value)}
        />
        <Group justify="flex-end" mt="lg">
          <Button type="submit">Write its first document</Button>
        </Group>
      </form>
    </Modal>
  );
}
