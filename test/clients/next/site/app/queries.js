import { gql } from '@apollo/client';

export const direct = gql`{ direct: notes { nodes { id text } } }`;
export const preloaded = gql`{ notes(first: 100) { nodes { id text } } }`;
export const suspended = gql`{ notes(first: 99) { nodes { id text } } }`;

export const textOf = ({ nodes }) => nodes.map(({ text }) => text).join();
