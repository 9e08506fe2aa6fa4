/** Sets of viewers, which are combined without listing their members. */
import type { Viewer } from './viewers.ts';

export interface Audience {
  has(viewer: Viewer): boolean;
  /** At least the members, some perhaps twice; undefined stands for all viewers. */
  candidates(): readonly Viewer[] | undefined;
}

export const everybody: Audience = { has: () => true, candidates: () => undefined };
export const nobody: Audience = { has: () => false, candidates: () => [] };

export const allOrNobody = (isAll: boolean): Audience => (isAll ? everybody : nobody);

export function intersection(all: readonly Audience[]): Audience {
  if (all.includes(nobody)) return nobody;
  const audiences = all.filter((audience) => audience !== everybody);
  if (audiences.length <= 1) return audiences[0] ?? everybody;
  return {
    has: (viewer) => audiences.every((audience) => audience.has(viewer)),
    candidates: () =>
      audiences
        .map((audience) => audience.candidates())
        .filter((viewers) => viewers !== undefined)
        .sort((one, other) => one.length - other.length)[0],
  };
}

export function union(all: readonly Audience[]): Audience {
  if (all.includes(everybody)) return everybody;
  const audiences = [...new Set(all)].filter((audience) => audience !== nobody);
  if (audiences.length <= 1) return audiences[0] ?? nobody;
  return {
    has: (viewer) => audiences.some((audience) => audience.has(viewer)),
    candidates: () => candidatesOfAny(audiences),
  };
}

export function candidatesOfAny(audiences: readonly Pick<Audience, 'candidates'>[]): readonly Viewer[] | undefined {
  const lists = audiences.map((audience) => audience.candidates());
  return lists.every((viewers) => viewers !== undefined) ? ([] as Viewer[]).concat(...lists) : undefined;
}

export function complement(audience: Audience): Audience {
  if (audience === everybody || audience === nobody) return allOrNobody(audience === nobody);
  return { has: (viewer) => !audience.has(viewer), candidates: () => undefined };
}
