/** Adds the writes that a hub has refused to the schema, for the operators of both sites. */

import { linkStatusLimits } from '../../common/limits/linked-sites.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { type Connection, totalCount } from '../../resolvers/documents.ts';
import type { AppliedWrites } from '../../resolvers/link-status.ts';
import * as refused from '../../resolvers/refused-writes.ts';
import type { Builder } from '../builder/builder.ts';

const { refusedPage, dismissals } = linkStatusLimits;

export function addRefusedWrites(builder: Builder): void {
  const write = writeType(builder);
  const page = builder.objectRef<Connection>('RefusedWrites').implement({
    description: 'A page of refused writes.',
    fields: (t) => ({
      nodes: t.field({ type: [write], description: 'The newest first.', resolve: ({ documents }) => documents }),
      pageInfo: t.field({ type: 'PageInfo', description: 'The place of the page.', resolve: (page) => page }),
      totalCount: t.int({ description: 'How many there are, whatever the page.', resolve: totalCount }),
    }),
  });

  builder.objectFields('Replica', (t) => ({
    refusedWrites: t.field({
      type: page,
      nullable: true,
      description: 'What the hub has refused, until it is applied or dismissed. A spoke has only its own. Admin only.',
      args: {
        first: t.arg.int({ required: true, defaultValue: 20, description: `At most ${refusedPage}.` }),
        after: t.arg.string({ description: 'The `endCursor` of the page before.' }),
        spoke: t.arg.string({ description: 'Only those of this spoke.' }),
      },
      resolve: refused.page,
    }),
  }));

  const applied = appliedType(builder);
  builder.mutationFields((t) => {
    const choice = () => ({
      ids: t.arg.idList({ description: 'Only these.' }),
      until: t.arg({ type: 'DateTime', description: 'Only those that were refused until then.' }),
      spoke: t.arg.string({ description: 'Only those of this spoke.' }),
    });
    return {
      applyRefusedWrites: t.field({
        type: applied,
        description:
          'At a hub: merges refused writes in their order, and deletes their records. Each counts once, and is a transaction of its own, apart from that of the operation. Admin only.',
        args: choice(),
        resolve: refused.apply,
      }),
      dismissRefusedWrites: t.int({
        description: `At a hub, deletes refused writes at both sites; at a spoke, hides them there. Answers their number, at most ${dismissals}. Admin only.`,
        args: choice(),
        resolve: refused.dismiss,
      }),
    };
  });
}

const appliedType = (builder: Builder) =>
  builder.objectRef<AppliedWrites>('AppliedRefusedWrites').implement({
    description: 'How far a request has come with applying refused writes.',
    fields: (t) => ({
      applied: t.exposeInt('applied', { description: 'The writes that this request has applied.' }),
      remaining: t.exposeInt('remaining', {
        description: 'The chosen writes that still wait. Unless one has failed, ask again.',
      }),
      failedId: t.exposeID('failedId', {
        nullable: true,
        description: 'The write that cannot be applied. It stays, with those after it.',
      }),
      problem: t.exposeString('problem', { nullable: true, description: 'Why that write cannot be applied.' }),
    }),
  });

const writeType = (builder: Builder) =>
  builder.objectRef<StoredDocument>('RefusedWrite').implement({
    description: 'A transaction of a spoke that its hub has refused, and that the spoke has taken back.',
    fields: (t) => ({
      id: t.exposeID('id', { description: 'The name of the transaction, `origin:number`.' }),
      spoke: t.string({ description: 'The name of the spoke.', resolve: (one) => refused.text(one, 'spoke') ?? '' }),
      reason: t.string({ description: 'Why it was refused.', resolve: (one) => refused.text(one, 'reason') ?? '' }),
      subject: t.id({
        nullable: true,
        description: 'Who wrote it at the spoke; null if nobody was signed in.',
        resolve: (one) => refused.text(one, 'subject'),
      }),
      writtenAt: t.field({
        type: 'DateTime',
        description: "By the spoke's clock.",
        resolve: (one) => refused.time(one, 'writtenAt'),
      }),
      refusedAt: t.field({
        type: 'DateTime',
        description: "By the hub's clock.",
        resolve: (one) => refused.time(one, 'refusedAt'),
      }),
      writes: t.field({
        type: 'JSON',
        nullable: true,
        description:
          'A list of `{ collection, id, operations: [{ kind, path, value, by }] }`; null if it is too large to show.',
        resolve: refused.writes,
      }),
    }),
  });
