import { describeTable } from '../../../replica/contracts/table.ts';
import { memoryTables } from '../../../replica/table/memory.ts';

describeTable('a table in memory', async () => ({ tables: memoryTables }));
