/** The session starts the sync through this function type, because the sync's code is in the second chunk. */
import type { DeviceStorage } from '../../storage/storage.ts';
import type { SyncReader, SyncReaderOptions } from '../../sync/sync-reader.ts';
import type { TabLead } from '../tabs/tab-lead.ts';

export type OpenReader = (
  storage: DeviceStorage,
  leader: TabLead<object>['entry'],
  options: Pick<SyncReaderOptions, 'mutations' | 'changed' | 'answered' | 'refused' | 'interrupted'>,
) => SyncReader;
