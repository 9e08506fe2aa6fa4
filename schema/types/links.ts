/** Adds the links between sites to the schema: `Replica.hub`, `Replica.spokes`, and the commands of operators. */
import type { DescribedShare } from '../../access/described-scopes.ts';
import type { HubLinkStatus, LinkState, LinkStatus, SpokeLinkStatus } from '../../resolvers/link-status.ts';
import * as links from '../../resolvers/links.ts';
import type { Builder, ObjectFields } from '../builder/builder.ts';

const states = {
  OFFLINE: { description: 'The sites have no working connection. The spoke keeps its writes until they have one.' },
  PAUSED: { description: 'The hub has lost writes that the spoke has seen. Restore the hub, or see `acceptLoss`.' },
  COMPARING: { description: 'The sites look for the documents in which they differ. Writes of the spoke go up.' },
  FOLLOWING: { description: 'Changes cross in both directions as they happen.' },
} as const satisfies Record<LinkState, object>;

const addStateType = (builder: Builder) =>
  builder.enumType('LinkState', { description: 'The state of the link between a spoke and its hub.', values: states });

type StateType = ReturnType<typeof addStateType>;

const optional = (description: string) => ({ nullable: true, description }) as const;

const instant = (description: string) => ({ type: 'DateTime', ...optional(description) }) as const;

/** What both ends show of a link. */
const commonFields = <Status extends LinkStatus>(t: ObjectFields<Status>, stateType: StateType) => ({
  name: t.string({ description: 'The name of the spoke.', resolve: ({ name }) => name }),
  state: t.field({ type: stateType, description: 'The same at all replicas.', resolve: ({ state }) => state }),
  since: t.field({ type: 'DateTime', description: 'When this state began.', resolve: (one) => one.sinceMilliseconds }),
  lagSeconds: t.float({
    description: 'How long the link has not followed, or the age of the oldest write in the backlog if that is more.',
    resolve: ({ lagSeconds }) => lagSeconds,
  }),
  problem: t.string({
    ...optional('Why the last connection failed or ended. It stays when the link works again.'),
    resolve: ({ problem }) => problem,
  }),
  problemAt: t.field({ ...instant('When that problem began.'), resolve: (one) => one.problemAtMilliseconds }),
  replica: t.id({ ...optional('The replica of this site that has the connection.'), resolve: (one) => one.replica }),
  tokenExpiresAt: t.field({
    ...instant("When the spoke's token expires."),
    resolve: (one) => one.tokenExpiresAtMilliseconds,
  }),
  clockAheadSeconds: t.float({
    ...optional("By how much the spoke's clock is at least ahead of the hub's; negative if it is behind."),
    resolve: ({ clockAheadSeconds }) => clockAheadSeconds,
  }),
});

export function addLinks(builder: Builder): void {
  const stateType = addStateType(builder);
  const [hub, spoke] = [hubType(builder, stateType), spokeType(builder, stateType)];
  const share = shareType(builder);

  builder.objectFields('Replica', (t) => ({
    hub: t.field({ type: hub, ...optional('Null unless this site is a spoke.'), resolve: links.hub }),
    spokes: t.field({
      type: [spoke],
      ...optional('The spokes that have ever linked to this site, by name, also those that are away. Admin only.'),
      resolve: links.spokes,
    }),
    sharedCollections: t.field({
      type: [share],
      ...optional('What the definitions of this server share with each kind of spoke. Admin only.'),
      resolve: links.sharedCollections,
    }),
  }));

  builder.mutationFields((t) => ({
    acceptLoss: t.boolean({
      description:
        'At a spoke: lets its link go on although the hub has lost writes, which the spoke then loses too. It holds until the link has gone on, for an hour at most, and is no part of the transaction of its operation. Admin only.',
      resolve: links.acceptLoss,
    }),
    takeBackCopies: t.boolean({
      description:
        'At a hub that has lost writes: takes them back from the documents of a paused spoke, also in collections that the spoke may only read. The request holds for an hour. Admin only.',
      args: { spoke: t.arg.string({ required: true, description: 'The name of the spoke.' }) },
      resolve: links.takeBackCopies,
    }),
    forgetSpoke: t.boolean({
      description:
        'At a hub: takes a spoke off the list until it links again. False if it is not listed. Its token and its documents stay, and other sites decide its unique keys. Admin only.',
      args: { name: t.arg.string({ required: true, description: 'The name of the spoke.' }) },
      resolve: links.forgetSpoke,
    }),
  }));
}

const hubType = (builder: Builder, stateType: StateType) =>
  builder.objectRef<HubLinkStatus>('HubLink').implement({
    description: "A spoke's link to its hub. On a server with keys, the fields that may be null are for the admin.",
    fields: (t) => ({
      ...commonFields(t, stateType),
      backlog: t.exposeInt('backlog', { description: 'The transactions of this site that wait for the hub.' }),
      backlogBytes: t.exposeFloat('backlogBytes', optional('Their size.')),
      waitingAttachments: t.exposeInt(
        'waitingAttachments',
        optional('Those whose documents the hub has, but not their bytes.'),
      ),
      address: t.exposeString('address', optional('That of the hub.')),
      comparedAt: t.expose('comparedAtMilliseconds', instant('When the sites last compared all their documents.')),
      differences: t.exposeInt('differences', optional('The documents that differed then without a reason.')),
    }),
  });

const spokeType = (builder: Builder, stateType: StateType) =>
  builder.objectRef<SpokeLinkStatus>('SpokeLink').implement({
    description: 'A spoke, as its hub sees it. The figures may be twenty seconds old.',
    fields: (t) => ({
      ...commonFields(t, stateType),
      kind: t.exposeString('kind', optional('Its key in `spokes` of the definitions.')),
      backlog: t.exposeInt('backlog', optional('Its transactions that wait for this site; null while it is offline.')),
      waitingDocuments: t.exposeInt('waitingDocuments', optional('Those that wait for it; null while it is offline.')),
    }),
  });

const shareType = (builder: Builder) =>
  builder.objectRef<DescribedShare>('SpokeCollection').implement({
    description: 'One collection in the scope of one kind of spoke.',
    fields: (t) => ({
      kind: t.exposeString('kind', { description: 'A key in `spokes` of the definitions.' }),
      collection: t.exposeString('collection', { description: 'The name of the collection.' }),
      mayWrite: t.exposeBoolean('mayWrite', { description: 'False if such spokes only read it.' }),
      conditions: t.exposeStringList('conditions', { description: 'Its `where` in words. All of them must hold.' }),
      claims: t.exposeStringList('claims', { description: "The claims that they take from a spoke's token." }),
    }),
  });
