import { Badge } from '@mantine/core';
import { formatCount } from '../components/formats.ts';
import { useCollections } from '../data/collections.ts';
import classes from './conflicts.module.css';

/** The live number of the site's documents with conflicts, and of its duplicates, for the navigation. */
export function ConflictBadge() {
  const { collections, duplicates } = useCollections();
  const count = collections?.reduce((sum, { conflictCount }) => sum + (conflictCount ?? 0), duplicates.length);
  if (!count) return null;
  return (
    <Badge component="span" color="orange" size="sm" px={6} className={classes.badge}>
      {formatCount(count)}
    </Badge>
  );
}
