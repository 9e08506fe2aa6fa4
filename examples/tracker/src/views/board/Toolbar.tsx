import { Button, Group, Select, TextInput } from '@mantine/core';
import { Plus, Search, Tag, User } from 'lucide-react';
import type { Filter } from '../../api/board.ts';
import { memberOptions, useWorkspace } from '../shell/workspace.ts';

interface Props {
  readonly filter: Filter;
  readonly labels: readonly string[];
  readonly onFilter: (filter: Filter) => void;
  readonly onAdd: () => void;
}

export function Toolbar({ filter, labels, onFilter, onAdd }: Props) {
  const { members } = useWorkspace();
  const select = { clearable: true, flex: { base: '1 1 40%', sm: '0 1 170px' } };
  return (
    <Group gap="xs" p="md">
      <TextInput
        type="search"
        aria-label="Search issues"
        placeholder="Search issues"
        leftSection={<Search size={16} />}
        flex={{ base: '1 1 40%', sm: '0 1 280px' }}
        value={filter.search}
        onChange={(event) => onFilter({ ...filter, search: event.currentTarget.value })}
      />
      <Select
        {...select}
        aria-label="Filter by label"
        placeholder="Label"
        leftSection={<Tag size={16} />}
        nothingFoundMessage="No labels yet"
        data={labels}
        value={filter.label}
        onChange={(label) => onFilter({ ...filter, label })}
      />
      <Select
        {...select}
        aria-label="Filter by assignee"
        placeholder="Assignee"
        leftSection={<User size={16} />}
        data={memberOptions(members)}
        value={filter.assignee}
        onChange={(assignee) => onFilter({ ...filter, assignee })}
      />
      <Button ml="auto" flex={{ base: '1 1 40%', sm: 'none' }} leftSection={<Plus size={16} />} onClick={onAdd}>
        New issue
      </Button>
    </Group>
  );
}
