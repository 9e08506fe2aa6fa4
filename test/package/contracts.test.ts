/** The contract suites as others import them, from the build: for the tables in memory, and the guide's store. */
import { memoryTables } from 'tideline/replica';
import { describeTable } from 'tideline/replica/contracts';
import { describeBlobStore } from 'tideline/server/contracts';
import { openVolume } from '../uploads/blobs/volume.ts';

describeTable('a table of another package', async () => ({ tables: memoryTables }));

describeBlobStore('a blob store of another package', openVolume);
