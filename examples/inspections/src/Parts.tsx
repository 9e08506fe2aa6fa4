import { useQuery } from '@apollo/client/react';
import { graphql } from './client.ts';
import { now, useWrite } from './common.tsx';

const partsQuery = graphql(`
  query Parts($job: ID!, $company: ID!) {
    parts(where: { companyId: { eq: $company } }, orderBy: [{ name: ASC }]) { nodes { _id name stock } }
    lines(where: { jobId: { eq: $job } }, first: 1000) { nodes { partId quantity } }
  }
`);

// One mutation is one transaction: the stock falls and the line is written, or neither.
const usePartMutation = graphql(`
  mutation UsePart($job: ID!, $part: ID!, $stock: Float!, $quantity: Int!, $now: DateTime!) {
    updatePart(id: $part, increment: { stock: $stock }) { __typename }
    upsertLine(line: { job: $job, part: $part, quantity: $quantity, madeAt: $now }) { __typename }
  }
`);

export function Parts({ job, company }: { job: string; company: string }) {
  const { data } = useQuery(partsQuery, { variables: { job, company } });
  const [write, problem] = useWrite(usePartMutation);
  const book = (part: string, quantity: number) =>
    write({ variables: { job, part, stock: -quantity, quantity, now: now() } });
  return (
    <section className="card">
      <h2>Parts</h2>
      {data?.parts.nodes.map(({ _id, name, stock }) => {
        const used = data.lines.nodes.reduce((sum, line) => sum + (line.partId === _id ? (line.quantity ?? 0) : 0), 0);
        return (
          <div key={_id} className="row part">
            <p className="grow">
              {name} <small>{stock} in stock</small>
            </p>
            {used > 0 && <span className="badge good">{used} used</span>}
            {used > 0 && (
              <button type="button" className="quiet" aria-label={`Return one ${name}`} onClick={() => book(_id, -1)}>
                −
              </button>
            )}
            <button
              type="button"
              className="quiet"
              aria-label={`Use one ${name}`}
              disabled={(stock ?? 0) < 1}
              onClick={() => book(_id, 1)}
            >
              Use one
            </button>
          </div>
        );
      })}
      {problem}
    </section>
  );
}
