/** The search, the filter and the user of a table. */
import { Button, CloseButton, Group, TextInput } from '@mantine/core';
import { useDebouncedCallback } from '@mantine/hooks';
import { CodeXml, ListFilter, Search } from 'lucide-react';
import { useEffect, useRef, useState } from 'react';
import { Link } from 'wouter';
import type { ShownDefinition } from '../../../definitions/shown-types.ts';
import { ViewAsPicker } from '../access/view-as.tsx';
import { ExportMenu } from '../transfer/export-menu.tsx';
import { useAddress } from './address.ts';
import type { Column } from './columns.ts';
import { conditionsOf, fieldsByPath, filterOf, operators } from './conditions.ts';
import classes from './data.module.css';
import { FilterForm } from './filter-form.tsx';
import { type Filter, parseFilter, type TableQuery } from './query.ts';

interface DataToolbarProps {
  readonly definition: ShownDefinition | null | undefined;
  readonly columns: readonly Column[];
  readonly query: TableQuery | undefined;
}

export function DataToolbar({ definition, columns, query }: DataToolbarProps) {
  const [parameters, change] = useAddress();
  const [isEditing, setIsEditing] = useState(false);
  const opener = useRef<HTMLButtonElement>(null);
  const text = parameters.get('where') ?? '';
  const fields = fieldsByPath(definition);
  const filter = parseFilter(text);
  const conditions = filter instanceof Error ? undefined : conditionsOf(filter, fields);
  const close = () => {
    setIsEditing(false);
    opener.current?.focus();
  };
  const apply = (next: Filter | undefined) => {
    change({ where: next && JSON.stringify(next), row: undefined });
    close();
  };
  const chips = conditions?.map((condition) => ({
    words: `${condition.path} ${operators[condition.operator]} ${condition.text}`.trim(),
    rest: filterOf(
      conditions.filter((other) => other !== condition),
      fields,
    ),
  })) ?? [{ words: text, rest: undefined }];
  return (
    <>
      <Group className={classes.toolbar} gap="xs">
        <SearchBox definition={definition} />
        <Button
          ref={opener}
          variant={text === '' ? 'default' : 'light'}
          size="xs"
          leftSection={<ListFilter size={14} aria-hidden />}
          aria-expanded={isEditing}
          onClick={() => setIsEditing(!isEditing)}
        >
          Filter
        </Button>
        {[...new Map(chips.map(({ words, rest }) => [words, rest]))].map(([words, rest]) => (
          <span key={words} className={classes.chip} title={words}>
            <span className={classes.words}>{words}</span>
            <CloseButton size="sm" aria-label={`Remove the filter ${words}`} onClick={() => apply(rest)} />
          </span>
        ))}
        <Group gap="xs" ml="auto">
          {query && (
            <Button
              component={Link}
              href={`/api?${new URLSearchParams({ collection: query.collection })}`}
              variant="default"
              size="xs"
              leftSection={<CodeXml size={14} aria-hidden />}
              aria-label={`API of ${query.collection}`}
            >
              API
            </Button>
          )}
          {query && <ExportMenu selection={query} />}
          <ViewAsPicker />
        </Group>
      </Group>
      {isEditing && (
        <FilterForm
          key={text}
          text={text}
          fields={fields}
          paths={[...new Set([...fields.keys(), ...columns.map(({ path }) => path)])]}
          onApply={apply}
          onCancel={close}
        />
      )}
    </>
  );
}

function SearchBox({ definition }: Pick<DataToolbarProps, 'definition'>) {
  const [parameters, change] = useAddress();
  const applied = parameters.get('search') ?? '';
  const [text, setText] = useState(applied);
  useEffect(() => setText(applied), [applied]);
  const apply = useDebouncedCallback(
    (search: string) => change({ search: search || undefined, row: undefined }, { replace: applied !== '' }),
    250,
  );
  return (
    <TextInput
      type="search"
      size="xs"
      className={classes.search}
      aria-label="Search"
      placeholder={definition?.search.length ? `Search ${definition.search.join(', ')}` : 'Search'}
      leftSection={<Search size={14} aria-hidden />}
      value={text}
      onChange={({ target: { value } }) => {
        setText(value);
        apply(value);
      }}
    />
  );
}
