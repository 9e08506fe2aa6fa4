import { shops } from './shops.ts';

export default shops(false);
