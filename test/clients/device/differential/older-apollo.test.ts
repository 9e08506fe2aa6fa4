import { describeApollo } from './apollo-differences.ts';

describeApollo('3.14');
describeApollo('4.0');
