export { browserApollo } from '../../../clients/next/browser-apollo.ts';
export { PresentUser } from '../../../clients/next/present-user.ts';
