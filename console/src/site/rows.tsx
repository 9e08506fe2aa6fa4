/** Lists whose items have a name, a few figures and buttons: one line each if there is room. */
import { Text } from '@mantine/core';
import type { ReactNode } from 'react';
import classes from './rows.module.css';

export const Rows = ({ children }: { readonly children: ReactNode }) => <ul className={classes.rows}>{children}</ul>;

interface RowProps {
  readonly name: ReactNode;
  readonly figures?: Readonly<Record<string, ReactNode>>;
  readonly actions?: ReactNode;
  /** Stands below, in the whole width. */
  readonly children?: ReactNode;
}

export function Row({ name, figures, actions, children }: RowProps) {
  return (
    <li className={classes.row}>
      <div className={classes.head}>
        <div className={classes.name}>{name}</div>
        {figures && (
          <dl className={classes.figures}>
            {Object.entries(figures).map(([label, figure]) => (
              <div key={label}>
                <dt>{label}</dt>
                <dd>{figure}</dd>
              </div>
            ))}
          </dl>
        )}
        {actions && <div className={classes.actions}>{actions}</div>}
      </div>
      {children}
    </li>
  );
}

/** The error of a job, which may have any text in it. */
export const Problem = ({ children }: { readonly children: ReactNode }) => (
  <Text size="xs" className={classes.problem}>
    {children}
  </Text>
);
