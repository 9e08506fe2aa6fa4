/** Two states of a document side by side. */
import { Anchor, Table } from '@mantine/core';
import { useState } from 'react';
import type { Json } from '../../../definitions/shown-types.ts';
import { formatKeypath } from '../../../replica/values/keypath.ts';
import { formatCount } from '../components/formats.ts';
import { editable } from '../document/edits/editable.ts';
import { type Field, nameAt } from '../document/edits/fields.ts';
import { digitsOf, type JsonMap, marked } from '../document/edits/json.ts';
import { excerptOf, type Pair, pairsOf } from './differences.ts';
import classes from './history.module.css';

interface ComparisonProps {
  readonly root: Field;
  readonly before: JsonMap | null;
  readonly after: JsonMap | null;
  readonly heads: readonly [string, string];
}

const [firstFields, moreFields] = [12, 200];

export function Comparison({ root, before, after, heads }: ComparisonProps) {
  const pairs = pairsOf(editable(before ?? {}, root), editable(after ?? {}, root));
  const changed = pairs.filter(({ isChanged }) => isChanged);
  const [more, setMore] = useState(0);
  const shown = [...changed, ...pairs.filter(({ isChanged }) => !isChanged)].slice(
    0,
    Math.min(changed.length, firstFields) + more,
  );
  const left = pairs.length - shown.length;
  return (
    <>
      {shown.length > 0 && (
        <Table className={classes.comparison} layout="fixed" horizontalSpacing="xs" verticalSpacing={4} withTableBorder>
          <Table.Thead>
            <Table.Tr>
              <Table.Th w="24%">Field</Table.Th>
              <Table.Th>{heads[0]}</Table.Th>
              <Table.Th>{heads[1]}</Table.Th>
            </Table.Tr>
          </Table.Thead>
          <Table.Tbody>
            {shown.map((pair) => (
              <FieldRow key={formatKeypath(pair.path)} name={nameAt(root, pair.path)} {...pair} />
            ))}
          </Table.Tbody>
        </Table>
      )}
      {(left > 0 || more > 0) && (
        <Anchor component="button" size="xs" mr="auto" onClick={() => setMore(left > 0 ? more + moreFields : 0)}>
          {left > 0
            ? formatCount(left, shown.length < changed.length ? 'more field' : 'unchanged field')
            : 'Fewer fields'}
        </Anchor>
      )}
    </>
  );
}

/** @param other a text gets quotes beside a value of another type, so that "1" and 1 differ */
function textOf(value: Json | undefined, other: Json | undefined): string {
  if (typeof value === 'string' && value !== '' && typeof (other ?? '') === 'string') return value;
  const file = marked(value, '$attachment');
  return file === undefined ? (digitsOf(value) ?? JSON.stringify(value) ?? '') : `File ${file}`;
}

function FieldRow({ name, before, after, isChanged }: Pair & { readonly name: string }) {
  const [isWhole, setIsWhole] = useState(false);
  const [old, next] = [textOf(before, after), textOf(after, before)];
  const excerpts = [excerptOf(old, next), excerptOf(next, old)];
  const [left, right] = isWhole ? [old, next] : excerpts;
  return (
    <Table.Tr>
      <Table.Th scope="row">
        <bdi>{name}</bdi>
        {(excerpts[0] !== old || excerpts[1] !== next) && (
          <Anchor
            component="button"
            display="block"
            size="xs"
            aria-expanded={isWhole}
            onClick={() => setIsWhole(!isWhole)}
          >
            Whole value
          </Anchor>
        )}
      </Table.Th>
      <Table.Td>{left && isChanged ? <del>{left}</del> : left}</Table.Td>
      <Table.Td>{right && isChanged ? <ins>{right}</ins> : right}</Table.Td>
    </Table.Tr>
  );
}
