/** The screens as GraphQL. */
import type { Client } from '../../../clients/client/api/types.ts';
import { type Mount, shownCounts, statuses } from './app.ts';

export const card = '{ _id title rank assignedTo: assignee { _id name } }';

export const columnOf = (status: string): string => `issues(
  where: { project: { eq: $id }, status: { eq: "${status}" } }, orderBy: [{ rank: ASC }], first: ${shownCounts.cards})`;

const columns = statuses.map((status) => `${status}: ${columnOf(status)} { nodes ${card} }`);

const queries = {
  board: `query ($id: String!) { ${columns.join(' ')} }`,
  issue: `query ($id: ID!) { issue(id: $id) { _id title description assignedTo: assignee { _id name }
    comments(orderBy: [{ sent: ASC }], first: ${shownCounts.comments}) { nodes { _id sent body } } } }`,
  chats: `query ($id: ID!) {
    chats(where: { workspaceId: { eq: $id } }, orderBy: [{ name: ASC }], first: ${shownCounts.chats}) { nodes { _id name
      messages(orderBy: [{ sent: DESC }], first: ${shownCounts.messages}) { nodes { _id sent body } } } } }`,
};

export function mountOn(client: Client): Mount {
  return ({ kind, id }, show) =>
    client.watch(queries[kind], { id }, ({ data, errors }) =>
      errors ? console.error(errors[0]?.message) : show(data),
    );
}
