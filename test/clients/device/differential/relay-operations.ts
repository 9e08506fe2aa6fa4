import { World } from '../../../world/world.ts';
import { compileRelay } from '../../relay-artefacts.ts';
import { schemaOf } from '../libraries/schema.ts';
import { openChat } from './chat.ts';

const order = 'orderBy: [{ rank: DESC }]';
const edges = 'edges { node { rank votes } }';
const paging = '@argumentDefinitions(count: { type: "Int", defaultValue: 3 }, cursor: { type: "String" })';

const operations = {
  AppListQuery: `query AppListQuery {
    messages(${order}, first: 50) @connection(key: "List_messages", filters: []) { ${edges} } }`,
  AppLoudQuery: `query AppLoudQuery { messages(${order}) { edges { node { rank votes loud } } } }`,
  AppQuotedQuery: `query AppQuotedQuery {
    messages(${order}, where: { rank: { gt: -3 } }) { edges { node { rank votes quote } } } }`,
  AppOneQuery: 'query AppOneQuery($id: ID!) { message(id: $id) { rank votes loud } }',
  AppForwardQuery: 'query AppForwardQuery { ...App_forward }',
  App_forward: `fragment App_forward on Query @refetchable(queryName: "AppNextQuery") ${paging} {
    messages(${order}, first: $count, after: $cursor) @connection(key: "Forward_messages", filters: []) { ${edges} } }`,
  AppBackwardQuery: 'query AppBackwardQuery { chat(id: "ours") { ...App_backward } }',
  App_backward: `fragment App_backward on Chat @refetchable(queryName: "AppPreviousQuery") ${paging} {
    messages(orderBy: [{ rank: ASC }], last: $count, before: $cursor)
      @connection(key: "Backward_messages", filters: []) { ${edges} } }`,
  AppAddMutation: `mutation AppAddMutation($message: MessageCreateInput!, $lists: [ID!]!) {
    createMessage(message: $message) {
      message @prependNode(connections: $lists, edgeTypeName: "MessageEdge") { rank votes } } }`,
  AppShoutMutation: `mutation AppShoutMutation($message: MessageCreateInput!) {
    createMessage(message: $message) { message { rank votes loud } } }`,
  AppVoteMutation: `mutation AppVoteMutation($id: ID!) {
    updateMessage(id: $id, increment: { votes: 1 }) { message { votes } } }`,
  AppLoudMutation: `mutation AppLoudMutation($id: ID!) {
    updateMessage(id: $id, increment: { votes: 1 }) { message { votes loud } } }`,
  AppSignInMutation: 'mutation AppSignInMutation($person: String!) { signIn(person: $person) }',
  AppCheerMutation: 'mutation AppCheerMutation($id: ID!) { cheer(id: $id) { votes } }',
  AppRemoveMutation: `mutation AppRemoveMutation($id: ID!, $lists: [ID!]!) {
    removeMessage(id: $id) { deletedIds @deleteEdge(connections: $lists) } }`,
};

export type ArtefactName = keyof typeof operations;

async function schemaOfChat(): Promise<string> {
  await using world = await World.open();
  const site = await openChat(world);
  return await schemaOf(site.at(0));
}

export const compileOperations = async () => compileRelay('App', await schemaOfChat(), Object.values(operations));
