import { describeApollo } from './apollo-differences.ts';

describeApollo('newest');
