import { useQuery } from '@apollo/client/react';
import { useEffect, useEffectEvent, useRef, useState } from 'react';
import { useSyncStatus } from 'tideline/react';
import { client, graphql } from './client.ts';
import { LineForm, now, useWrite } from './common.tsx';
import { Header } from './Header.tsx';

const titleQuery = graphql('query Title($job: ID!) { job(id: $job) { title } }');
const chatQuery = graphql(`
  query Chat($job: ID!, $after: String) {
    messages(where: { jobId: { eq: $job } }, orderBy: [{ madeAt: DESC }], first: 30, after: $after) {
      edges { cursor node { _id _pending text madeAt isMine author { name } } }
      pageInfo { hasNextPage endCursor }
    }
  }
`);
const sendMessage = graphql(`
  mutation SendMessage($job: ID!, $text: String!, $now: DateTime!) {
    upsertMessage(message: { job: $job, text: $text, madeAt: $now }) { __typename }
  }
`);

const time = new Intl.DateTimeFormat(undefined, { weekday: 'short', hour: 'numeric', minute: '2-digit' });

export function Chat({ job }: { job: string }) {
  const title = useQuery(titleQuery, { variables: { job } }).data?.job?.title;
  const { data, error, fetchMore } = useQuery(chatQuery, { variables: { job } });
  const [send, problem] = useWrite(sendMessage);
  const { edges, pageInfo } = data?.messages ?? {};
  const list = useRef<HTMLElement>(null);
  function submit(text: string) {
    list.current?.scrollTo(0, 0);
    return send({ variables: { job, text, now: now() } });
  }
  return (
    <>
      <Header title={title} back={`/jobs/${job}`} />
      <main className="chat" ref={list}>
        <footer>
          {problem}
          <LineForm label="Message" button="Send" submit={submit} />
        </footer>
        {!data && error && <p className="empty">This chat is not on this phone.</p>}
        {edges?.length === 0 && <p className="empty">No messages yet.</p>}
        {edges?.map(({ node: { _id, _pending, text, madeAt, isMine, author } }) => (
          <article key={_id} className={isMine ? 'own' : ''}>
            <small>
              {author?.name} · {_pending ? 'Not sent yet' : time.format(new Date(madeAt))}
            </small>
            <p>{text}</p>
          </article>
        ))}
        {pageInfo?.hasNextPage && (
          <Older key={pageInfo.endCursor} load={() => fetchMore({ variables: { after: pageInfo.endCursor } })} />
        )}
      </main>
    </>
  );
}

/** Loads the next page when it scrolls into view. */
function Older({ load }: { load(): Promise<unknown> }) {
  const { isConnected } = useSyncStatus(client);
  const [hasFailed, setFailed] = useState(false);
  const element = useRef<HTMLParagraphElement>(null);
  const seen = useEffectEvent(() => load().catch(() => setFailed(true)));
  useEffect(() => {
    if (!isConnected || !element.current) return;
    setFailed(false);
    const observer = new IntersectionObserver((entries) => {
      if (!entries.some(({ isIntersecting }) => isIntersecting)) return;
      observer.disconnect();
      void seen();
    });
    observer.observe(element.current);
    return () => observer.disconnect();
  }, [isConnected]);
  return (
    <p ref={element} className="empty">
      {isConnected && !hasFailed ? 'Loading older messages…' : 'Older messages need a connection.'}
    </p>
  );
}
