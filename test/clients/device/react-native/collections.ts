import { attachment, collection, counter, defineCollections, setOf, signedIn, string, url } from 'tideline';

const fields = { title: string(), site: url(), tags: setOf(string()), visits: counter(), plan: attachment() };
const access = { read: signedIn, create: signedIn, update: signedIn };

export default defineCollections({ jobs: collection('Job', fields, { search: ['title'], access }) });
