import { eq, useLiveQuery } from '@tanstack/react-db';
import { newId } from 'tideline/tanstack-db';
import { byMeNow } from './issues.ts';
import { store } from './store.ts';

export const useComments = (issue: string) =>
  useLiveQuery({
    query: (q) =>
      q
        .from({ comment: store.comments })
        .leftJoin({ author: store.users }, ({ comment, author }) => eq(comment.author, author._id))
        .where(({ comment }) => eq(comment.issue, issue))
        .orderBy(({ comment }) => comment.createdAt),
  }).data;

export const addComment = (issue: string, text: string) =>
  store.comments.insert({ _id: newId(), issue, text, ...byMeNow() });

export const removeComment = (id: string) => store.comments.delete(id);
