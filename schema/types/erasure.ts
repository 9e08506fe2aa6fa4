/** Adds the admin's fields for erasures. */
import { erase, erasure, erasurePreview, erasures } from '../../resolvers/erasure.ts';
import type { ErasureCount, ErasurePlace, ErasurePreview, ErasureReport } from '../../resolvers/erasure-report.ts';
import type { Builder } from '../builder/builder.ts';

export function addErasure(builder: Builder): void {
  const { preview, report } = erasureTypes(builder);
  const named = builder.args((t) => ({
    collection: t.string({ required: true, description: 'The collection of the document.' }),
    id: t.id({ required: true, description: 'The `_id` or global id. The document may have been removed.' }),
  }));
  builder.queryFields((t) => ({
    erasurePreview: t.field({
      type: preview,
      description: 'What `erase` would take. Admin only.',
      args: named,
      resolve: erasurePreview,
    }),
    erasure: t.field({
      type: report,
      nullable: true,
      description: 'The erasure that began with this document. Admin only.',
      args: named,
      resolve: erasure,
    }),
    erasures: t.field({
      type: [report],
      description: 'The erasures of this site, newest first. Admin only.',
      args: { first: t.arg.int({ required: true, defaultValue: 100, description: 'How many.' }) },
      resolve: erasures,
    }),
  }));
  builder.mutationFields((t) => ({
    erase: t.field({
      type: report,
      description:
        'Removes a document for good. A job then erases its dependents, versions, events and files. Admin only.',
      args: { ...named, subject: t.arg.string({ description: 'A user whose sessions and unused uploads go too.' }) },
      resolve: erase,
    }),
  }));
}

function erasureTypes(builder: Builder) {
  const state = builder.enumType('ErasureState', {
    description: 'How far an erasure is.',
    values: {
      REMOVING: { description: 'Dependents are being erased.' },
      FORGETTING: { description: 'The documents are gone, and the servers delete their bytes.' },
      WAITING: { description: 'Only replicas and spokes that cannot be reached are left.' },
      DONE: { description: 'No replica or spoke has the bytes.' },
    },
  });
  const count = builder.objectRef<ErasureCount>('ErasureCount').implement({
    description: 'What an erasure does to one collection.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'The name of the collection.' }),
      erased: t.exposeInt('erased', { description: 'Documents, with those that were removed earlier.' }),
      cleared: t.exposeInt('cleared', { description: 'References that are cleared in documents that stay.' }),
    }),
  });
  const place = builder.objectRef<ErasurePlace>('ErasurePlace').implement({
    description: 'A place that may still have erased values.',
    fields: (t) => ({
      place: t.exposeString('place', { description: 'The place, in words.' }),
      remedy: t.exposeString('remedy', { description: 'What happens next, or what you can do.' }),
    }),
  });
  const preview = builder.objectRef<ErasurePreview>('ErasurePreview').implement({
    description: 'What an erasure would take now.',
    fields: (t) => ({
      warning: t.exposeString('warning', { nullable: true, description: 'Set if an id looks like personal data.' }),
      exists: t.exposeBoolean('exists', { description: 'False if the document was removed, or never existed.' }),
      counts: t.expose('counts', { type: [count], description: 'Empty if the site has no trace of the id.' }),
      files: t.exposeInt('files', { description: 'Attachments. Those that other documents use will stay.' }),
    }),
  });
  const report = builder.objectRef<ErasureReport>('Erasure').implement({
    description: 'The erasure of a document and its dependents.',
    fields: (t) => ({
      collection: t.exposeString('collection', { description: 'The collection of the first document.' }),
      documentId: t.exposeID('id', { description: 'The `_id` of the first document.' }),
      state: t.expose('state', { type: state, description: 'A late write sets it back for a moment.' }),
      requestedAt: t.expose('requestedAtMilliseconds', { type: 'DateTime', description: 'The last request.' }),
      counts: t.expose('counts', { type: [count], description: 'The work so far.' }),
      files: t.exposeInt('files', { description: 'The attachments that were erased.' }),
      problem: t.exposeString('problem', { nullable: true, description: 'What holds the job up. It keeps trying.' }),
      pending: t.expose('pending', { type: [place], description: 'The servers that have yet to finish.' }),
      outOfReach: t.expose('outOfReach', { type: [place], description: 'What no erasure reaches.' }),
    }),
  });
  return { preview, report };
}
