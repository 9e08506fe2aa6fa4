import { heapBytes } from '../../../../../../bench/heap.ts';

export const GET = async () => Response.json(await heapBytes());
