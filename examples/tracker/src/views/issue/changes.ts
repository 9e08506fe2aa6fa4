import { activityFields, type Version } from '../../api/history.ts';
import { labelsIn } from '../../api/issues.ts';
import type { Member } from '../../api/members.ts';
import { inWords } from '../common/fields.ts';

/** What a version did, as phrases that follow a name. A write of the same value has none. */
export function changesIn(version: Version, members: readonly Member[]): readonly string[] {
  const { kind, undoes, paths, conflicts } = version;
  if (kind === 'CREATED') return [undoes ? 'restored the issue' : 'opened the issue'];
  if (kind === 'REMOVED') return ['deleted the issue'];
  return activityFields.flatMap((field) => {
    const [before, after] = [version.before, version.after].map((issue) => Object(issue)[field] ?? null);
    if (field === 'labels') return [...labelsOnlyIn(after, before, 'added'), ...labelsOnlyIn(before, after, 'removed')];
    const hasLost = paths.includes(field) && conflicts.some(({ path }) => path === field);
    if (before === after) return hasLost ? `changed the ${field}, but a later edit won` : [];
    const [from, to] = [before, after].map((value) => inWords(field, value, members));
    if (field === 'assignee') return after ? `assigned ${to}` : `unassigned ${from}`;
    return field === 'status' ? `moved it from ${from} to ${to}` : `renamed it from “${from}” to “${to}”`;
  });
}

function labelsOnlyIn(labels: unknown, others: unknown, verb: string): readonly string[] {
  const known = new Set(labelsIn(others));
  return labelsIn(labels).flatMap((label) => (known.has(label) ? [] : `${verb} the label “${label}”`));
}
