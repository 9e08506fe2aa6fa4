/** Shows references by the names of their targets, with one live query for each collection that they lead to. */
import { Unlink } from 'lucide-react';
import { createContext, type ReactNode, useContext, useEffect, useState } from 'react';
import { useApi } from '../../api/api.tsx';
import type { Api } from '../../api/client.ts';
import { useDefinitions } from '../definition.ts';
import classes from '../value.module.css';
import { labelsById, liveLabels } from './labels.ts';
import { DataLink, documentUrl } from './links.tsx';
import { labelOf } from './references.ts';

/** By collection and id. Null: the document is missing. */
type Names = ReadonlyMap<string, ReadonlyMap<string, string | null>>;

const none: Names = new Map();
const NamesContext = createContext(none);

interface ReferenceNamesProps {
  /** The ids, by their collection. */
  readonly wanted: ReadonlyMap<string, readonly string[]>;
  readonly children: ReactNode;
}

/** The former names stay until those of other ids are here, so that scrolling does not show ids for a moment. */
export function ReferenceNames({ wanted, children }: ReferenceNamesProps) {
  const api = useApi();
  const { definitions } = useDefinitions();
  const [known, setKnown] = useState<{ readonly api: Api; readonly names: Names }>();
  const json = JSON.stringify(
    [...wanted].map(([collection, ids]) => ({ collection, label: labelOf(definitions?.get(collection)), ids })),
  );
  useEffect(() => {
    const queries: readonly { collection: string; label: string; ids: readonly string[] }[] = JSON.parse(json);
    const ends = queries.map((query) =>
      api.subscribe(liveLabels, query, {
        next({ documents }) {
          const labels = labelsById(documents.nodes);
          const own = new Map(query.ids.map((id) => [id, labels.get(id) ?? null]));
          setKnown((last) => ({
            api,
            names: new Map(last?.api === api ? last.names : none).set(query.collection, own),
          }));
        },
      }),
    );
    return () => {
      for (const end of ends) end();
    };
  }, [api, json]);
  // The names that one user sees never stand for those of another.
  return <NamesContext value={known?.api === api ? known.names : none}>{children}</NamesContext>;
}

export function Reference({ collection, id }: { readonly collection: string; readonly id: string }) {
  const name = useContext(NamesContext).get(collection)?.get(id);
  if (name === null) {
    return (
      <span className={classes.missing} title={`No document of ${collection} with the id ${id} is here`}>
        <Unlink size={12} role="img" aria-label="Missing:" /> {id}
      </span>
    );
  }
  // The table has its own keys, and the drawer has the same link.
  return (
    <DataLink className={classes.link} href={documentUrl(collection, id)} title={id} tabIndex={-1}>
      {name ?? id}
    </DataLink>
  );
}
