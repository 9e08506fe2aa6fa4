/** What GraphiQL shows to a new visitor. */

const iceland = `<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 25 18'><path fill='#02529C' d='M0 0h25v18H0z'/><path fill='#fff' d='M7 0h4v18H7zM0 7h25v4H0z'/><path fill='#DC1E35' d='M8 0h2v18H8zM0 8h25v2H0z'/></svg>`;

export interface Example {
  /** `{origin}` is replaced by the page's own origin. */
  readonly query: string;
  /** As JSON. */
  readonly variables?: string;
  /** The page puts the first collection that its visitor sees in the place of `anyCollection`. */
  readonly isOfAnyCollection?: true;
}

export const anyCollection = 'notes';

/** A tour of the sample data. */
export const sampleExamples: readonly Example[] = [
  {
    query: `# Welcome to Tideline. Run this with Ctrl-Enter.
# No countries? \`npm run sample\` imports 250.
query Countries {
  countries(
    where: { region: { eq: "Europe" } }
    orderBy: [{ area: DESC }]
    first: 5
  ) {
    totalCount
    nodes {
      _id
      name {
        common
      }
      capital
      area
      borders
      visits
    }
  }
}
`,
  },
  {
    query: `# One operation is one transaction:
# all of its fields are written, or none.
mutation Visit {
  updateCountry(id: "ISL", increment: { visits: 1 }) {
    country {
      visits
    }
  }
  upsert(
    collection: "notes"
    document: { _id: "first", text: "Been to Iceland" }
  ) {
    document {
      value
    }
  }
}
`,
  },
  {
    query: `# GraphiQL runs one operation at a time. So open
# this page in a SECOND WINDOW and run this there;
# then run Visit here: each write arrives there.
subscription Watch {
  countries(
    where: { region: { eq: "Europe" } }
    orderBy: [{ visits: DESC }]
    first: 5
  ) {
    initial
    nodes {
      _id
      name {
        common
      }
      visits
    }
    updated {
      index
      node {
        _id
      }
    }
    moved {
      _id
      from
      to
    }
  }
}
`,
  },
  {
    query: `# Counts and sums by groups. As a subscription
# it sends the groups that change.
query Regions {
  countriesAggregate(groupBy: [region]) {
    groups {
      key {
        region
      }
      count
      area {
        sum
        max
      }
    }
  }
}
`,
  },
];

/** These follow the examples of any definitions. */
export const commonExamples: readonly Example[] = [
  {
    query: `# The variable under Variables is a picture, as a
# data: URL. This page sends it as a file; so does curl:
# curl {origin}/attachments -F 'file=@flag.png;type=image/png'
# Then set an attachment field of a document to the id.
mutation Files($file: File!) {
  uploadAttachment(file: $file) {
    id
    contentType
    size
    url
  }
}
`,
    variables: JSON.stringify({ file: `data:image/svg+xml,${encodeURIComponent(iceland)}` }, null, 2),
  },
  {
    query: `# What this replica knows of itself and of others.
query ThisReplica {
  replica {
    id
    storage
    connected
    documentCount
    unsent
    peers {
      id
      behindBy
    }
  }
  collections {
    name
    documentCount
  }
}
`,
  },
];
