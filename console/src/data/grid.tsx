/** The table. It has elements only for the rows in view. */
import { useEffect, useMemo, useRef } from 'react';
import { ReferenceNames } from '../document/references/reference-names.tsx';
import { type Column, targetsIn } from './columns.ts';
import classes from './grid.module.css';
import { Cells, Head } from './grid-row.tsx';
import type { Order } from './query.ts';
import type { Row } from './row-reader.ts';
import { everything, isSelected, nothing, sizeOf } from './selection.ts';
import { type Controlled, useGridControls } from './use-grid-controls.ts';
import { rowHeight, useScroll } from './use-scroll.ts';

interface GridProps extends Controlled {
  readonly name: string;
  /** Differs for each query. The element stays, and with it the focus and the columns in view. */
  readonly result: string;
  /** Whether the rows are still those of the query before. */
  readonly isFormer: boolean;
  readonly columns: readonly Column[];
  readonly orderBy: readonly Order[];
  readonly onShow: (first: number, length: number) => void;
  /** Scrolling has ended at this row. */
  readonly onRest: (first: number) => void;
  readonly onSort: (path: string, isAdded: boolean) => void;
}

/** Rows that are drawn beyond each edge. */
const overscan = 8;

/** The names of references are read for whole blocks of rows, so that a small scroll asks nothing anew. */
const block = 25;

const isFresh = ({ changedAt }: Row) => changedAt !== undefined && performance.now() - changedAt < 1_000;

export function Grid(props: GridProps) {
  const { columns, offset, rows, rowCount, selection, onShow, onSelect } = props;
  const element = useRef<HTMLTableElement>(null);
  const scroll = useScroll(element, rowCount, props);
  const { first, length } = scroll;
  useEffect(() => onShow(first, length), [onShow, first, length]);
  const { active, activeId, gridProps } = useGridControls(props, scroll);

  const from = Math.max(0, first - overscan);
  const to = Math.min(rowCount, first + length + overscan);
  const [low, high] = [block * Math.floor(from / block) - offset, block * Math.ceil(to / block) - offset];
  const targets = useMemo(() => {
    const near = rows.slice(Math.max(0, low), Math.max(0, high)).map(({ value }) => value);
    return targetsIn(columns, near);
  }, [columns, rows, low, high]);
  const size = selection && sizeOf(selection, rowCount);
  const selected = size === undefined ? undefined : size === 0 ? 'none' : size >= rowCount ? 'all' : 'some';
  const widths = [...(selection ? [40] : []), ...columns.map(({ width }) => width)];
  const style = {
    '--row-height': `${rowHeight}px`,
    '--columns': widths.map((width) => `${width}px`).join(' '),
    '--width': `${widths.reduce((sum, width) => sum + width)}px`,
    '--id-left': selection ? '40px' : '0px',
    overflowAnchor: 'none',
  } as const;
  return (
    <table
      ref={element}
      className={classes.grid}
      style={style}
      {...gridProps}
      aria-label={props.name}
      aria-busy={props.isFormer}
      aria-rowcount={rowCount + 1}
      onScroll={scroll.onScroll}
      onScrollEnd={() => {
        scroll.align();
        if (!props.isFormer) props.onRest(first);
      }}
    >
      <thead>
        <Head
          columns={columns}
          orderBy={props.orderBy}
          selected={selected}
          onSort={props.onSort}
          onSelectAll={() => onSelect(selected === 'none' ? everything : nothing)}
        />
      </thead>
      <tbody style={{ height: scroll.height }}>
        <ReferenceNames wanted={targets}>
          {Array.from({ length: Math.max(0, to - from) }, (_, at) => {
            const index = from + at;
            const row = rows[index - offset];
            const isChecked = row && selection && isSelected(selection, row._id);
            return (
              <tr
                key={row ? `row ${row._id}` : index}
                id={index === active ? activeId : undefined}
                className={classes.row}
                style={{ top: scroll.topOf(index) }}
                aria-rowindex={index + 2}
                aria-selected={isChecked}
                data-active={index === active || undefined}
                data-fresh={(row && isFresh(row)) || undefined}
              >
                {row && selection && (
                  <td className={classes.check} data-check>
                    <input
                      type="checkbox"
                      aria-label={`Select ${row._id}`}
                      tabIndex={-1}
                      checked={isChecked}
                      readOnly
                    />
                  </td>
                )}
                {row ? (
                  <Cells row={row} columns={columns} />
                ) : (
                  <td className={classes.missing} aria-label="Not loaded" />
                )}
              </tr>
            );
          })}
        </ReferenceNames>
      </tbody>
    </table>
  );
}
