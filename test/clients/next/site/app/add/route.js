import { gql } from '@apollo/client';
import { clients } from '../clients.js';

const mutation = gql`mutation ($text: String) { createNote(note: { text: $text }) { __typename } }`;

export async function POST(request) {
  const apollo = await clients.cookie.getClient();
  const { error } = await apollo.mutate({ mutation, variables: { text: await request.text() }, errorPolicy: 'all' });
  return new Response(error ? 'refused' : 'added');
}
